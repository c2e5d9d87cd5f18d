#ifndef RAFTRIG_BRAFT_EXPECT_H_
#define RAFTRIG_BRAFT_EXPECT_H_

#include <cstdio>

namespace raftrig {
inline int failures = 0;
}

// EXPECT is the tests' check: it prints and counts a failure.
#define EXPECT(condition)                                                  \
  do {                                                                     \
    if (!(condition)) {                                                    \
      std::fprintf(stderr, "%s:%d: %s\n", __FILE__, __LINE__, #condition); \
      ++raftrig::failures;                                                 \
    }                                                                      \
  } while (false)

#endif  // RAFTRIG_BRAFT_EXPECT_H_
