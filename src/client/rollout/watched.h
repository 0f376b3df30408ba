// A file or directory of the cell that is read again whenever it changes, also if it is not there yet. Loop thread
// only.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>

#include "client/recipes/file.h"
#include "client/rollout/context.h"

namespace conclave::rollout {

// T: chubby::Contents or chubby::Directory.
template <class T>
class Watched {
 public:
  // `changed` is called after each read; it must not destroy *this. REQUIRES: `context` outlives *this.
  Watched(Context& context, std::string name, std::function<void()> changed)
      : context_(context),
        changed_(std::move(changed)),
        file_(context.service(), std::move(name),
              {.events = {.contents = !kIsDirectory, .children = kIsDirectory},
               .on_event = [this](const chubby::Event& /*event*/) { look(); }}) {
    look();
  }
  ~Watched() { context_.executor().cancel(retry_); }
  Watched(const Watched&) = delete;
  Watched& operator=(const Watched&) = delete;

  const std::string& name() const { return file_.name(); }
  // What was read last. Nothing: it has not been read yet, or the node is not there. Other failures change nothing.
  const std::optional<T>& value() const { return value_; }
  // Of the last read.
  const std::optional<chubby::CallError>& error() const { return error_; }
  bool was_read() const { return value_ || error_; }
  bool is_missing() const { return error_ && error_->code == chubby::CallCode::no_node; }
  // Makes the error of the last read, or its end, known as a problem whose subject is the name of the node.
  void report_error() const {
    const bool fails = error_ && error_->code != chubby::CallCode::session_expired;
    context_.problem(name(), fails ? context_.describe(name(), *error_) : "");
  }

  // The owner calls it when the session has expired: no event tells of that.
  void look() {
    if (std::exchange(reading_, true)) {
      again_ = true;
      return;
    }
    context_.executor().cancel(retry_);
    file_.template with<T>(file_.guarded([this](chubby::Outcome<T> read) { on_read(std::move(read)); }),
                           [this](chubby::HandleId handle, chubby::Completion<T> done) {
                             if constexpr (kIsDirectory) {
                               context_.service().read_directory(handle, std::move(done));
                             } else {
                               context_.service().get_contents(handle, std::move(done));
                             }
                           });
  }

 private:
  static constexpr bool kIsDirectory = std::is_same_v<T, chubby::Directory>;
  // The client library caches that a node is missing, so asking again costs the cell nothing.
  static constexpr Duration kRetry = Duration::millis(500);

  void on_read(chubby::Outcome<T> read) {
    reading_ = false;
    error_.reset();
    if (read) {
      value_ = *std::move(read);
    } else {
      error_ = std::move(read.error());
      if (is_missing()) value_.reset();
      file_.close();
      retry_ = context_.executor().schedule(kRetry, [this] { look(); });
    }
    if (!error_ || error_->code != chubby::CallCode::session_expired) context_.reached();
    if (std::exchange(again_, false)) look();
    changed_();
  }

  Context& context_;
  const std::function<void()> changed_;
  std::optional<T> value_;
  std::optional<chubby::CallError> error_;
  bool reading_ = false;
  bool again_ = false;
  env::TimerId retry_ = 0;
  chubby::RecipeFile file_;
};

using WatchedFile = Watched<chubby::Contents>;
using WatchedDirectory = Watched<chubby::Directory>;

}  // namespace conclave::rollout
