// A barrier: all members wait until `count` have arrived. Members are ephemeral files of a directory; the first one
// that sees them all creates the permanent file "open" there, so that members that look later, or come back, pass too.
// A directory can be used once. Loop thread only.
#pragma once

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "client/recipes/presence.h"

namespace conclave::chubby {

class Barrier {
 public:
  static constexpr const char* kOpen = "open";

  [[nodiscard("the wait at the barrier is cancelled when this object is destroyed")]] Barrier(LockService& service,
                                                                                              std::string directory,
                                                                                              size_t count)
      : count_(count), presence_(service, std::move(directory), [this](const auto& names) { on_members(names); }) {}

  // `name` is this member's, and not kOpen.
  void wait(std::string name, Completion<void> done) {
    done_ = std::move(done);
    name_ = std::move(name);
    join();
  }

 private:
  void join() {
    presence_.join(name_, {}, [this](const Outcome<void>& joined) {
      if (!joined && joined.error().code != CallCode::node_exists) return finish(joined);
      name_is_taken_ = !joined;
      presence_.watch();
    });
  }
  void on_members(const std::vector<std::string>& names) {
    if (std::ranges::find(names, kOpen) != names.end()) return finish({});
    if (std::ranges::find(names, name_) == names.end() && std::exchange(name_is_taken_, false)) join();
    if (names.size() < count_ || opening_) return;
    opening_ = true;
    RecipeFile& directory = presence_.directory();
    directory.with<Opened>(directory.opening([this](const Outcome<Opened>& opened) {
      opening_ = false;
      if (!opened) return finish(std::unexpected(opened.error()));
      presence_.directory().service().close(opened->handle, nullptr);
      finish({});
    }),
                           [&service = directory.service()](HandleId handle, Completion<Opened> then) {
                             service.open(handle, kOpen, {.creation = Creation::if_missing}, std::move(then));
                           });
  }
  void finish(Outcome<void> outcome) {
    Completion<void> done = std::exchange(done_, nullptr);
    if (done) done(std::move(outcome));  // may destroy *this
  }

  size_t count_;
  std::string name_;
  bool name_is_taken_ = false;  // by an earlier run of this member, until its session expires
  bool opening_ = false;
  Completion<void> done_;
  Presence presence_;
};

}  // namespace conclave::chubby
