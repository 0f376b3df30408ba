#include "os/network/resolver.h"

#include <mutex>
#include <system_error>
#include <thread>
#include <utility>

#include "os/error.h"

namespace conclave::os {

// Outlives the resolver as long as a look-up is on its way. `loop` is null once the resolver is gone.
struct Resolver::Shared {
  std::mutex mutex;
  Loop* loop = nullptr;  // guarded by mutex
  size_t busy = 0;       // loop thread only
};

Resolver::Resolver(Loop& loop, LookUp look_up)
    : loop_(loop), look_up_(std::move(look_up)), shared_(std::make_shared<Shared>()) {
  shared_->loop = &loop;
}

Resolver::~Resolver() {
  const std::lock_guard lock(shared_->mutex);
  shared_->loop = nullptr;
}

size_t Resolver::busy() const {
  return shared_->busy;
}

void Resolver::resolve(env::Address address, Done done) {
  if (shared_->busy >= kThreadsMax) {
    loop_.post([done = std::move(done), host = address.host]() mutable {
      done(fail(ErrorKind::unavailable, "resolve " + host + ": too many DNS lookups are already pending"));
    });
    return;
  }
  const auto waits = std::make_shared<Done>(std::move(done));  // outlives a thread that cannot be made
  const auto run = [shared = shared_, look_up = look_up_, address, waits] {
    auto found = look_up(address);
    const std::lock_guard lock(shared->mutex);
    if (shared->loop == nullptr) return;
    shared->loop->post([shared, waits, found = std::move(found)]() mutable {
      --shared->busy;
      {
        const std::lock_guard still(shared->mutex);
        if (shared->loop == nullptr) return;
      }
      (*waits)(std::move(found));
    });
  };
  try {
    std::thread(run).detach();
    ++shared_->busy;
  } catch (const std::system_error& error) {
    loop_.post([waits, why = "resolve " + address.host + ": " + thread_error(error).message] {
      (*waits)(fail(ErrorKind::unavailable, why));
    });
  }
}

}  // namespace conclave::os
