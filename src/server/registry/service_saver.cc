#include "server/registry/service_saver.h"

#include <utility>

#include "base/log.h"
#include "server/registry/saved_services.h"

namespace conclave::server {

// The write begins in a later turn, because the caller may be in the middle of a change.
void ServiceSaver::changed() {
  ++changes_;
  if (!std::exchange(is_busy_, true)) executor_.post(alive_.guard([this] { write(); }));
}

std::optional<Result<>> ServiceSaver::saved(uint64_t changes) const {
  if (written_ >= changes) return Result<>();
  return attempted_ >= changes ? std::optional(last_) : std::nullopt;
}

void ServiceSaver::write() {
  const auto result = std::make_shared<Result<>>();
  worker_.submit([files = files_, state = state_(), result] { *result = write_saved_services(*files, state); },
                 alive_.guard([this, result, changes = changes_] {
                   if (!*result && last_) {
                     log::error("registry", "cannot save the registered services in the state directory; retrying",
                                {{"reason", result->error().message}});
                   }
                   last_ = *result;
                   attempted_ = changes;
                   if (!last_) {
                     executor_.schedule(kRetryAfter, alive_.guard([this] { write(); }));
                     return;
                   }
                   written_ = changes;
                   is_busy_ = written_ < changes_;
                   if (is_busy_) write();
                 }));
}

}  // namespace conclave::server
