// A weak reference to a pipeline (pipeline.h) for completions that may outlive it: null when it is gone. One loop
// thread: the count needs no atomics.
#pragma once

#include <cstdint>
#include <utility>

#include "frontend/zookeeper/requests/pipeline.h"

namespace conclave::frontend::zookeeper {

struct Pipeline::Link {
  Pipeline* pipeline;  // null when it is gone
  uint32_t references = 1;
  Task when_released = nullptr;  // runs when the pipeline and its last completion are gone
};

class Pipeline::LinkRef {
 public:
  explicit LinkRef(Link* link) : link_(link) { ++link_->references; }
  LinkRef(LinkRef&& other) noexcept : link_(std::exchange(other.link_, nullptr)) {}
  LinkRef& operator=(LinkRef&&) = delete;
  ~LinkRef() {
    if (link_ != nullptr) release(link_);
  }
  Pipeline* pipeline() const { return link_->pipeline; }

  static void release(Link* link) {
    if (--link->references > 0) return;
    if (link->when_released) link->when_released();
    delete link;
  }

 private:
  Link* link_;
};

}  // namespace conclave::frontend::zookeeper
