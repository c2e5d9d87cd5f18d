#include "batch.h"

#include <utility>

#include <butil/iobuf.h>

namespace raftrig {
namespace {

thread_local const std::function<void()>* pending = nullptr;

void Submit(void*) {
  if (const auto* submit = std::exchange(pending, nullptr)) (*submit)();
}

}  // namespace

void Batched(braft::Node* node, const std::function<void()>& submit) {
  static char byte;
  butil::IOBuf data;
  data.append_user_data(&byte, 1, Submit);
  braft::Task discarded;
  discarded.data = &data;
  discarded.expected_term = 0;  // terms start at 1
  pending = &submit;
  node->apply(discarded);
  Submit(nullptr);  // if the queue was already busy, the task ends on another thread
}

}  // namespace raftrig
