#ifndef RAFTRIG_BRAFT_FRONT_CALLS_H_
#define RAFTRIG_BRAFT_FRONT_CALLS_H_

#include <functional>
#include <string>
#include <string_view>

#include "group.h"
#include "protocol.h"

namespace raftrig::front {

// Call serves a request of any kind but kPropose, and passes the response frame to respond,
// possibly later and on another thread. It returns false instead for a malformed message.
bool Call(Kind kind, std::string_view message, const Groups& groups,
          const std::function<void(std::string frame)>& respond);

}  // namespace raftrig::front

#endif  // RAFTRIG_BRAFT_FRONT_CALLS_H_
