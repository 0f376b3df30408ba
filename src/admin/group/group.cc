#include "admin/group/group.h"

#include <algorithm>
#include <fmt/format.h>
#include <memory>
#include <optional>
#include <unistd.h>
#include <utility>

#include "admin/group/look.h"
#include "base/alive.h"
#include "cli/command/output.h"
#include "cli/command/print_text.h"
#include "client/group/member_lock.h"
#include "group/record.h"
#include "os/network/namespace.h"

namespace conclave::cli {
namespace {

using chubby::CallCode;
using chubby::CallError;
using chubby::Contents;
using chubby::Opened;
using chubby::Outcome;

using Read = std::function<void(Outcome<ListedGroup>)>;

void read_file(chubby::LockService& service, const std::string& path, Read done) {
  service.open(path, {}, [&service, path, done = std::move(done)](const Outcome<Opened>& opened) {
    if (!opened) return done(std::unexpected(opened.error()));
    service.get_contents(
        opened->handle, [&service, path, done, handle = opened->handle](const Outcome<Contents>& contents) {
          service.close(handle, nullptr);
          if (!contents) return done(std::unexpected(contents.error()));
          auto view = group::parse_view(contents->contents);
          if (!view)
            return done(std::unexpected(CallError{.code = CallCode::bad_argument, .message = view.error().message}));
          done(ListedGroup{.name = path.substr(std::string_view(group::kDirectory).size() + 1),
                           .modified_ms = contents->stat.modified_ms,
                           .generation = contents->stat.content_generation,
                           .view = *std::move(view)});
        });
  });
}

// Says why it cannot be read. What is no group says so itself.
void complain(Run& run, const std::string& name, const CallError& error) {
  const bool is_none = error.code == CallCode::bad_argument;
  run.complain(is_none ? fmt::format("{}: not a process group: {}", name, error.message)
                       : Run::text_of(name, error) + run.hint(error));
}

// Reads the groups one after the other.
class Listing : public std::enable_shared_from_this<Listing> {
 public:
  Listing(Run& run, std::vector<std::string> paths) : run_(run), paths_(std::move(paths)) {}

  void next() {
    if (read_ == paths_.size()) return end();
    const std::string& path = paths_[read_++];
    read_file(run_.service(), path, [self = shared_from_this(), &path](Outcome<ListedGroup> one) {
      if (one) {
        self->groups_.push_back(*std::move(one));
      } else if (one.error().code == CallCode::session_expired) {
        return self->run_.fail(path, one.error());
      } else if (one.error().code != CallCode::no_node) {  // it has gone meanwhile
        complain(self->run_, path, one.error());
        self->code_ = kCellRefused;
      }
      self->next();
    });
  }

 private:
  void end() {
    run_.print(run_.json() ? groups_json(groups_) : groups_text(groups_));
    run_.finish(code_);
  }

  Run& run_;
  const std::vector<std::string> paths_;
  size_t read_ = 0;
  std::vector<ListedGroup> groups_;
  int code_ = kCellDone;
};

// Waits until no member holds the lock of the group. The session of a crashed member lasts until its lease is over.
class Unlocking {
 public:
  static constexpr Duration kPause = Duration::millis(500);
  static constexpr int kProbesMax = 28;  // longer than the default lease

  Unlocking(Run& run, const std::string& name, bool* is_held)
      : run_(run), name_(name), is_held_(is_held), lock_(run.service(), run.executor(), group::path_of(name)) {}

  void probe() {
    lock_.probe([this](const Outcome<bool>& is_held) {
      if (!is_held) return run_.fail(name_, is_held.error());
      run_.reached();
      *is_held_ = *is_held;
      if (!*is_held || ++probes_ == kProbesMax) return run_.finish(kCellDone);
      if (probes_ == 1) run_.complain(name_ + ": waiting for the sessions of the group's members to expire");
      run_.executor().schedule(kPause, alive_.guard([this] { probe(); }));
    });
  }

 private:
  Run& run_;
  const std::string name_;
  bool* const is_held_;
  group::MemberLock lock_;
  int probes_ = 0;
  Alive alive_;
};

// Whether the user wants it after all that was said.
bool confirm() {
  if (isatty(STDIN_FILENO) == 0) {
    refuse("give --yes to confirm. Nothing was changed");
    return false;
  }
  fmt::print(stderr, "Forget these members and reset the group? [y/N] ");
  if (answered_yes()) return true;
  refuse("nothing was changed");
  return false;
}

}  // namespace

void run_group_list(Run& run) {
  run.service().open(group::kDirectory, {}, [&run](const Outcome<Opened>& opened) {
    if (!opened && opened.error().code == CallCode::no_node)
      return std::make_shared<Listing>(run, std::vector<std::string>())->next();
    if (!opened) return run.fail(group::kDirectory, opened.error());
    run.service().read_directory(opened->handle, [&run](const Outcome<chubby::Directory>& directory) {
      if (!directory) return run.fail(group::kDirectory, directory.error());
      std::vector<std::string> paths;
      for (const chubby::DirectoryEntry& entry : *directory) {
        if (!entry.stat.directory) paths.push_back(group::path_of(entry.name));
      }
      std::make_shared<Listing>(run, std::move(paths))->next();
    });
  });
}

void read_group(Run& run, const std::string& name, std::function<void(ListedGroup)> go) {
  const std::string path = group::path_of(name);
  if (!group::is_record(path)) {
    run.complain(
        fmt::format("\"{}\" is not a valid process group name: give a name without slashes, or the path of a node "
                    "directly below {} in the cell",
                    name, group::kDirectory));
    return run.finish(kCellMisused);
  }
  read_file(run.service(), path, [&run, name, go = std::move(go)](Outcome<ListedGroup> one) {
    if (one) return go(*std::move(one));
    if (one.error().code == CallCode::session_expired) return run.fail(name, one.error());
    if (one.error().code == CallCode::no_node) {
      run.complain(name + ": there is no such group; `conclave group list` lists the groups");
    } else {
      complain(run, name, one.error());
    }
    run.finish(kCellRefused);
  });
}

void run_group_show(Run& run, const std::string& name) {
  read_group(run, name, [&run](const ListedGroup& one) {
    run.print(run.json() ? group_json(one) + '\n' : group_text(one));
    run.finish(kCellDone);
  });
}

void run_group_forget(Run& run, const ListedGroup& read, const Bytes& key) {
  group::View next = group::next_view(read.view, {}, {}, read.view.progress());
  next.key = key;
  const std::string path = group::path_of(read.name);
  run.service().open(
      path, {.mode = {.read = false, .write = true}},
      [&run, name = read.name, generation = read.generation, text = to_text(next)](const Outcome<Opened>& opened) {
        if (!opened) return run.fail(name, opened.error());
        run.service().set_contents(
            opened->handle, text, generation, [&run, name](const Outcome<chubby::Stat>& written) {
              if (written) return run.finish(kCellDone);
              if (written.error().code != CallCode::generation_mismatch) return run.fail(name, written.error());
              run.complain(
                  name +
                  ": the group's membership has just changed, so a member is still running. Nothing was changed");
              run.finish(kCellRefused);
            });
      });
}

int forget_group(const CellOptions& cell, const ForgetGroupOptions& options) {
  std::optional<ListedGroup> read;
  std::vector<FoundMember> members;
  Bytes key;
  const int code = run_on_cell(cell, [&](CellRun& run) {
    const auto look = std::make_shared<std::unique_ptr<Look>>();
    read_group(run, options.name, [&, look](ListedGroup one) {
      run.reached();
      key = run.world().env().entropy.bytes(group::kKeyBytes);
      read = std::move(one);
      *look = std::make_unique<Look>(run.world().env(), os::network_namespace_id(), read->view,
                                     [&](std::vector<FoundMember> found) {
                                       members = std::move(found);
                                       run.finish(kCellDone);
                                     });
    });
    return look;
  });
  if (code != kCellDone || !read) return code;

  const auto say = [&](std::string_view what) { print_error("{}: {}: {}", invocation().name, read->name, what); };
  if (members.empty()) {
    say("all members have left, so no reset is needed: the next process to join starts a new group\n");
    return kCellDone;
  }
  const bool lives =
      std::ranges::any_of(members, [](const FoundMember& one) { return one.presence == Presence::lives; });
  say(fmt::format("members of view {}:\n{}", read->view.number, presence_text(members)));
  if (!options.force && lives) {
    say("a member of the group still answers. Stop that process first, or use --force. Nothing was changed\n");
    return kCellRefused;
  }
  const auto has_ended_here = [](const FoundMember& one) { return one.is_local && one.presence == Presence::ended; };
  if (!options.force && !std::ranges::all_of(members, has_ended_here)) {
    bool is_held = false;
    const int probed = run_on_cell(cell, [&](CellRun& run) {
      auto unlocking = std::make_shared<Unlocking>(run, read->name, &is_held);
      unlocking->probe();
      return unlocking;
    });
    if (probed != kCellDone) return probed;
    if (is_held) {
      say("a member is still running: its session holds the lock of the group (see `conclave locks`). Stop that "
          "process first, or use --force. Nothing was changed\n");
      return kCellRefused;
    }
  }
  say("the next process to join starts a new group with an empty state, and any state that only these members hold is "
      "lost. A member that is in fact still running continues separately until it learns of the new group, and then "
      "discards its state\n");
  if (!options.yes && !confirm()) return kCellRefused;
  return run_on_cell(cell, [&](CellRun& run) {
    run_group_forget(run, *read, key);
    return nullptr;
  });
}

}  // namespace conclave::cli
