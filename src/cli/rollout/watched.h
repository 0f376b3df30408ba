// A file or directory of the cell that is read again whenever it changes, also if it is not there yet. Loop thread
// only.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>

#include "cli/chubby/run.h"
#include "client/recipes/file.h"

namespace conclave::cli {

// T: chubby::Contents or chubby::Directory.
template <class T>
class Watched {
 public:
  // `changed` is called after each read; it must not destroy *this. REQUIRES: `run` outlives *this.
  Watched(Run& run, std::string name, std::function<void()> changed)
      : run_(run),
        changed_(std::move(changed)),
        file_(run.service(), std::move(name),
              {.events = {.contents = !kIsDirectory, .children = kIsDirectory},
               .on_event = [this](const chubby::Event& /*event*/) { look(); }}) {
    look();
  }
  ~Watched() { run_.executor().cancel(retry_); }
  Watched(const Watched&) = delete;
  Watched& operator=(const Watched&) = delete;

  const std::string& name() const { return file_.name(); }
  // What was read last. Nothing: it has not been read yet, or the node is not there. Other failures change nothing.
  const std::optional<T>& value() const { return value_; }
  // Of the last read.
  const std::optional<chubby::CallError>& error() const { return error_; }
  bool was_read() const { return value_ || error_; }
  bool is_missing() const { return error_ && error_->code == chubby::CallCode::no_node; }

  // The owner calls it when the session has expired: no event tells of that.
  void look() {
    if (std::exchange(reading_, true)) {
      again_ = true;
      return;
    }
    run_.executor().cancel(retry_);
    file_.template with<T>(file_.guarded([this](chubby::Outcome<T> read) { on_read(std::move(read)); }),
                           [this](chubby::HandleId handle, chubby::Completion<T> done) {
                             if constexpr (kIsDirectory) {
                               run_.service().read_directory(handle, std::move(done));
                             } else {
                               run_.service().get_contents(handle, std::move(done));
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
      retry_ = run_.executor().schedule(kRetry, [this] { look(); });
    }
    if (!error_ || error_->code != chubby::CallCode::session_expired) run_.reached();
    if (std::exchange(again_, false)) look();
    changed_();
  }

  Run& run_;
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

}  // namespace conclave::cli
