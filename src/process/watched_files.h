// Files that are replaced while the server runs: read at the start, and again when one of them has changed. Loop thread
// only; reads on a worker once it watches.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/alive.h"
#include "base/result.h"
#include "env/executor.h"
#include "os/files/secret_file.h"

namespace conclave::process {

constexpr Duration kLookEvery = Duration::seconds(2);

template <class Content>
class WatchedFiles {
 public:
  using Read = std::function<Result<Content>()>;  // on any thread
  // After each look; nothing: the files are as before.
  using Looked = std::function<void(std::optional<Result<Content>>)>;

  WatchedFiles(env::Executor& executor, env::Worker& worker, std::vector<std::string> paths, Read read)
      : executor_(executor), worker_(worker), paths_(std::move(paths)), read_(std::move(read)) {}
  ~WatchedFiles() { executor_.cancel(timer_); }

  Result<Content> read() {
    stamp_ = os::stamp_of(paths_);
    Result<Content> content = read_();
    note(content);
    return content;
  }

  // Returns why the files could not be read the last time, or an empty text. A restart would fail in the same way.
  const std::string& problem() const { return problem_; }

  // From now on, every two seconds.
  void watch(Looked looked) {
    looked_ = std::move(looked);
    look_later();
  }

 private:
  struct Look {
    std::string stamp;
    std::optional<Result<Content>> content;
  };

  void note(const Result<Content>& content) { problem_ = content ? "" : content.error().message; }

  void look_later() {
    timer_ = executor_.schedule(kLookEvery, [this] { look(); });
  }

  void look() {
    auto found = std::make_shared<Look>();
    worker_.submit(
        [found, paths = paths_, read = read_, before = stamp_] {
          found->stamp = os::stamp_of(paths);
          if (found->stamp != before) found->content = read();
        },
        alive_.guard([this, found] {
          stamp_ = std::move(found->stamp);
          if (found->content) note(*found->content);
          looked_(std::move(found->content));
          look_later();
        }));
  }

  env::Executor& executor_;
  env::Worker& worker_;
  const std::vector<std::string> paths_;
  const Read read_;
  Looked looked_;
  std::string stamp_;  // of the files as they were read
  std::string problem_;
  env::TimerId timer_ = 0;
  Alive alive_;
};

}  // namespace conclave::process
