# Does a pull request make a Raft library or your own server slower? Copy this workflow to
# .github/workflows/ of that repository, name raftrig's repository below, and set the variables.
# raftrig's docs/ab.md explains them.
#
# The result is in the job's summary. The job fails if the change is slower by more than THRESHOLD
# (exit status 4), and also if the runs cannot decide that (3).
name: raftrig
on: pull_request
permissions:
  contents: read
concurrency:
  group: raftrig-${{ github.ref }}
  cancel-in-progress: true
jobs:
  ab:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    env:
      # A library: the built-in product that uses it.
      PRODUCT: hashiraft
      # Your own server: remove that line, and set these three.
      # PRODUCT: ./new/bench                    # the folder of its description; new/ is the pull request
      # BUILD_COMMAND: go build -o bin/server . # runs in the root of each revision
      # BUILT_PROGRAM: bin/server
      THRESHOLD: 25%
      OPTIONS: PAIRS=32 THREADS=100 WARMUP=1s MEASURE=5s
    steps:
      - uses: actions/checkout@v6
        with:
          path: new
          fetch-depth: 2
      - uses: actions/checkout@v6
        with:
          path: raftrig
          repository: OWNER/raftrig
          # Add ref to keep one release, and token if that repository is private.
      - uses: actions/setup-go@v7
        with:
          go-version-file: raftrig/go.mod
          cache-dependency-path: raftrig/go.sum
      - name: Build raftrig
        run: make -C raftrig bin/raftrig
      - name: Build both revisions
        # new/ is a merge commit. Its first parent differs from it only by the pull request.
        run: |
          git -C new worktree add --detach ../old HEAD^
          for revision in old new; do
            (cd $revision; eval "$BUILD_COMMAND")
          done
      - name: Compare them
        run: |
          set -o pipefail # or else tee hides the exit status
          PATH=$PWD/raftrig/bin:$PATH
          raftrig "$PRODUCT" ab A="$PWD/old/$BUILT_PROGRAM" B="$PWD/new/$BUILT_PROGRAM" \
            ${BUILT_PROGRAM:+SERVER_PROGRAM="$PWD/new/$BUILT_PROGRAM"} \
            THRESHOLD="$THRESHOLD" FORMAT=md $OPTIONS | tee -a "$GITHUB_STEP_SUMMARY"
