#include "os/process/child_watch.h"

#include <sys/epoll.h>
#include <sys/syscall.h>
#include <unistd.h>
#include <utility>

namespace conclave::os {

ChildWatch::ChildWatch(Loop& loop, pid_t child, std::function<void()> look)
    : loop_(loop), look_(std::move(look)), pidfd_(static_cast<int>(syscall(SYS_pidfd_open, child, 0))) {
  if (pidfd_) {
    loop_.watch(pidfd_.get(), EPOLLIN, this);
  } else {
    look_later();
  }
}

ChildWatch::~ChildWatch() {
  if (pidfd_) loop_.unwatch(pidfd_.get(), this);
  loop_.cancel(timer_);
}

void ChildWatch::on_ready(uint32_t /*events*/) {
  const auto look = look_;  // outlives *this
  look();
}

void ChildWatch::look_later() {
  timer_ = loop_.schedule(kPause, [this] {
    look_later();
    on_ready(0);
  });
}

}  // namespace conclave::os
