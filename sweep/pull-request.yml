# Is a pull request to a Raft library slower than what it goes into? A workflow for GitHub
# Actions: copy it to .github/workflows/ of the library, and name where raftrig is.
# The answer stands in the job's summary; the job fails if the change is slower by more than
# THRESHOLD (exit status 4), or if PAIRS are too few to decide that (3).
name: raftrig
on: pull_request
jobs:
  ab:
    runs-on: ubuntu-24.04
    env:
      PRODUCT: hashiraft
      PAIRS: 16
      THRESHOLD: 10%
      KNOBS: THREADS=100 MEASURE=10s
    steps:
      - uses: actions/checkout@v4
        with:
          path: new
      - uses: actions/checkout@v4
        with:
          path: old
          ref: ${{ github.base_ref }}
      - uses: actions/checkout@v4
        with:
          path: raftrig
          repository: OWNER/raftrig
      - uses: actions/setup-go@v5
        with:
          go-version-file: raftrig/go.mod
      - run: make -C raftrig bin/sweep $PRODUCT.build
      - run: cd raftrig && bin/sweep ab -product $PRODUCT -a ../old -b ../new -pairs $PAIRS -threshold $THRESHOLD -- $KNOBS >>$GITHUB_STEP_SUMMARY
