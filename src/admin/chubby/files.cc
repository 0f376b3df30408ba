#include "admin/chubby/files.h"

#include <algorithm>
#include <fmt/format.h>
#include <functional>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "admin/chubby/parents.h"
#include "admin/chubby/rights.h"
#include "admin/chubby/text.h"
#include "base/printing/json.h"

namespace conclave::cli {
namespace {

using chubby::CallCode;
using chubby::CallError;
using chubby::Contents;
using chubby::Creation;
using chubby::Directory;
using chubby::HandleId;
using chubby::Mode;
using chubby::Opened;
using chubby::OpenOptions;
using chubby::Outcome;
using chubby::Stat;

constexpr Mode kWrite = {.read = false, .write = true};

// Opens and goes on with the handle, or says why not and ends.
void with_open(Run& run, const std::string& name, OpenOptions options,
               std::move_only_function<void(const Opened&)> go) {
  const bool makes = options.creation != Creation::never;
  run.service().open(name, std::move(options),
                     [&run, name, makes, go = std::move(go)](const Outcome<Opened>& opened) mutable {
                       if (!opened) return run.fail(name, opened.error(), makes);
                       go(*opened);
                     });
}

void print_written(Run& run, const std::string& name, const Stat& stat) {
  if (run.json()) run.print(fmt::format("{{\"name\":{},{}}}\n", json_string(name), stat_json(stat)));
  run.finish(kCellDone);
}

// The root and the nodes of ZooKeeper clients can have children, although their stat does not call them directories.
void expect_directory(Run& run, const std::string& name) {
  with_open(run, name, {}, [&run, name](const Opened& opened) {
    run.service().read_directory(opened.handle, [&run, name, stat = opened.stat](const Outcome<Directory>& listed) {
      if (!listed) return run.fail(name, listed.error());
      print_written(run, name, stat);
    });
  });
}

void put_now(Run& run, const std::shared_ptr<PutOptions>& put) {
  OpenOptions open{
      .mode = kWrite, .creation = Creation::if_missing, .directory = put->directory, .contents = put->contents};
  if (put->fresh) open.creation = Creation::must;
  if (put->generation) open.creation = Creation::never;
  with_open(run, put->name, std::move(open), [&run, put](const Opened& opened) {
    if (opened.created) return print_written(run, put->name, opened.stat);
    if (put->directory && opened.stat.directory) return print_written(run, put->name, opened.stat);
    if (put->directory) return expect_directory(run, put->name);
    run.service().set_contents(opened.handle, put->contents, put->generation,
                               [&run, put](const Outcome<Stat>& written) {
                                 if (!written) return run.fail(put->name, written.error());
                                 print_written(run, put->name, *written);
                               });
  });
}

bool is_deleted(CallCode code) {
  return code == CallCode::no_node || code == CallCode::handle_invalid;
}

// Removes a node and, if wanted, what is below it first.
class Removal : public std::enable_shared_from_this<Removal> {
 public:
  using Done = std::move_only_function<void(const std::string& name, const CallError* error)>;

  // The removals of one tree share this. Each directory removes one child at a time, and more while `spare` lasts.
  struct Shared {
    size_t spare = 0;
    std::optional<std::pair<std::string, CallError>> failure = {};  // No removal begins after the first one.
  };

  Removal(Run& run, std::string name, bool recursive, std::shared_ptr<Shared> shared, Done done)
      : run_(run), name_(std::move(name)), recursive_(recursive), shared_(std::move(shared)), done_(std::move(done)) {}

  void start() {
    run_.service().open(name_, {.mode = {.read = recursive_, .write = true}},
                        [self = shared_from_this()](const Outcome<Opened>& opened) {
                          if (!opened) return self->end(opened.error());
                          self->handle_ = opened->handle;
                          if (!self->recursive_ || !opened->stat.directory) return self->remove();
                          self->list();
                        });
  }

 private:
  void list() {
    is_listed_ = true;
    run_.service().read_directory(handle_, [self = shared_from_this()](Outcome<Directory> directory) {
      if (!directory) return self->end(directory.error());
      self->below_ = std::move(*directory);
      self->next();
    });
  }
  void next() {
    if (shared_->failure) {
      if (running_ == 0) end(shared_->failure->first, &shared_->failure->second);
      return;
    }
    if (below_.empty() && running_ == 0) return remove();
    while (!below_.empty() && (running_ == 0 || shared_->spare > 0)) {
      if (running_++ > 0) --shared_->spare;
      const std::string child = (name_ == "/" ? "" : name_) + "/" + below_.back().name;
      below_.pop_back();
      std::make_shared<Removal>(run_, child, true, shared_, std::bind_front(&Removal::on_child, shared_from_this()))
          ->start();
    }
  }
  void on_child(const std::string& name, const CallError* error) {
    if (--running_ > 0) ++shared_->spare;
    if (error != nullptr && !is_deleted(error->code) && !shared_->failure) shared_->failure.emplace(name, *error);
    next();
  }
  void remove() {
    run_.service().remove(handle_, [self = shared_from_this()](const Outcome<void>& removed) {
      // A node of a ZooKeeper client can have children without being a directory.
      const bool has_children = !removed && removed.error().code == CallCode::not_empty;
      if (has_children && self->recursive_ && !self->is_listed_) return self->list();
      if (!removed) return self->end(removed.error());
      self->end(self->name_, nullptr);
    });
  }
  void end(const CallError& error) { end(name_, &error); }
  void end(const std::string& name, const CallError* error) {
    if (handle_ != HandleId()) run_.service().close(handle_, nullptr);
    done_(name, error);
  }

  Run& run_;
  std::string name_;
  bool recursive_;
  bool is_listed_ = false;
  std::shared_ptr<Shared> shared_;
  Done done_;
  size_t running_ = 0;  // children that are being removed
  HandleId handle_;
  Directory below_;
};

// A limit on handles may refuse the parallel removals, so what is left is then removed one node at a time.
void remove_tree(Run& run, const RemoveOptions& options, size_t spare) {
  const auto shared = std::make_shared<Removal::Shared>(spare);
  const auto done = [&run, options, spare, shared](const std::string& name, const CallError* error) {
    if (error == nullptr || (is_deleted(error->code) && options.missing_is_good)) return run.finish(kCellDone);
    if (spare > 0 && shared->failure && error->code == CallCode::bad_argument) return remove_tree(run, options, 0);
    run.fail(name, *error);
  };
  std::make_shared<Removal>(run, options.name, options.recursive, shared, done)->start();
}

// Lists a directory. With `recursive` the listing also has everything below it, by relative names.
class Listing : public std::enable_shared_from_this<Listing> {
 public:
  Listing(Run& run, std::string top, bool with_stat, bool recursive)
      : run_(run), top_(std::move(top)), with_stat_(with_stat), recursive_(recursive) {
    while (top_.size() > 1 && top_.ends_with('/')) top_.pop_back();
  }

  void read(const std::string& relative) {
    run_.service().open(full_name(relative), {}, [self = shared_from_this(), relative](const Outcome<Opened>& opened) {
      if (!opened) return self->take(relative, std::unexpected(opened.error()));
      self->run_.service().read_directory(opened->handle,
                                          [self, relative, handle = opened->handle](Outcome<Directory> directory) {
                                            self->run_.service().close(handle, nullptr);
                                            self->take(relative, std::move(directory));
                                          });
    });
  }

 private:
  std::string full_name(const std::string& relative) const {
    return top_ + (relative.empty() || top_ == "/" ? "" : "/") + relative;
  }

  void take(const std::string& relative, Outcome<Directory> directory) {
    if (!directory) {
      const CallCode code = directory.error().code;
      if (relative.empty() || code == CallCode::session_expired)
        return run_.fail(full_name(relative), directory.error());
      if (!is_deleted(code) && code != CallCode::not_a_directory) {
        run_.complain(Run::text_of(full_name(relative), directory.error()));
        exit_code_ = kCellRefused;
      }
    }
    if (relative.empty()) {
      entries_ = *std::move(directory);
    } else if (directory) {
      for (chubby::DirectoryEntry& entry : *directory) {
        entry.name.insert(0, relative + "/");
        entries_.push_back(std::move(entry));
      }
    }
    // A node that a ZooKeeper client created may have children, although its stat does not call it a directory.
    if (recursive_ && visited_ < entries_.size()) return read(entries_[visited_++].name);
    if (recursive_) std::ranges::sort(entries_, {}, &chubby::DirectoryEntry::name);
    run_.print(run_.json() ? directory_json(entries_) : directory_text(entries_, with_stat_));
    run_.finish(exit_code_);
  }

  Run& run_;
  std::string top_;
  const bool with_stat_, recursive_;
  Directory entries_;
  size_t visited_ = 0;
  int exit_code_ = kCellDone;
};

}  // namespace

void run_ls(Run& run, const std::string& name, bool with_stat, bool recursive) {
  std::make_shared<Listing>(run, name, with_stat, recursive)->read("");
}

void run_cat(Run& run, const std::string& name) {
  with_open(run, name, {}, [&run, name](const Opened& opened) {
    run.service().get_contents(opened.handle, [&run, name](const Outcome<Contents>& contents) {
      if (!contents) return run.fail(name, contents.error());
      const bool open_line = !contents->contents.empty() && !contents->contents.ends_with('\n');
      run.print(run.json() ? contents_json(name, *contents) : contents->contents);
      if (run.terminal() && !run.json() && open_line) run.print("\n");
      run.finish(kCellDone);
    });
  });
}

void run_put(Run& run, PutOptions options) {
  if (!options.directory && is_list(options.name)) {
    const std::string fault = faults_of_list(options.contents).first;
    if (!fault.empty())
      run.complain(options.name + ": this access list has an invalid line, which grants no access: " + fault);
  }
  const auto put = std::make_shared<PutOptions>(std::move(options));
  if (!put->parents) return put_now(run, put);
  make_parents(run.service(), put->name, [&run, put](const std::expected<void, NameError>& made) {
    if (!made) return run.fail(made.error().name, made.error().error);
    put_now(run, put);
  });
}

void run_rm(Run& run, const RemoveOptions& options) {
  constexpr size_t kParallelMax = 32;
  remove_tree(run, options, kParallelMax - 1);
}

void run_stat(Run& run, const std::string& name) {
  with_open(run, name, {}, [&run, name](const Opened& opened) {
    if (run.json()) return print_written(run, name, opened.stat);
    run.print(stat_text(name, opened.stat));
    run.finish(kCellDone);
  });
}

}  // namespace conclave::cli
