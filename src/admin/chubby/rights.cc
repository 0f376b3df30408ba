#include "admin/chubby/rights.h"

#include <algorithm>
#include <fmt/format.h>
#include <memory>
#include <utility>
#include <vector>

#include "admin/chubby/text.h"
#include "base/codec/text.h"
#include "base/printing/json.h"
#include "client/chubby/names.h"
#include "state/service/acl/acl_rules.h"
#include "state/tree/path.h"

namespace conclave::cli {
namespace {

using chubby::AclNames;
using chubby::CallCode;
using chubby::Contents;
using chubby::Opened;
using chubby::Outcome;
using chubby::Stat;

constexpr size_t kDigestChars = 28;  // of a SHA-1 in Base64

std::string path_of_list(const std::string& name) {
  return fmt::format("{}/{}", state::kAclDirectory, name);
}

bool is_open_to_all(const std::optional<AclNames>& acl) {
  return acl && (acl->write.empty() || acl->change_acl.empty());
}

std::string path_of(const std::string& name) {
  const auto parsed = chubby::parse_name(name);
  return parsed ? parsed->path : name;
}

// Looks at the lists that are to count, then changes the names of the node.
class AclCommand : public std::enable_shared_from_this<AclCommand> {
 public:
  AclCommand(Run& run, std::string name, AclSetOptions change)
      : run_(run), name_(std::move(name)), change_(std::move(change)) {
    for (const auto* list : {&change_.read, &change_.write, &change_.change_acl}) {
      const bool is_new = *list && !(*list)->empty() && std::ranges::find(lists_, **list) == lists_.end();
      if (is_new) lists_.push_back(**list);
    }
  }

  void start() {
    run_.service().open(name_, {.mode = {.read = false, .change_acl = true}},
                        [self = shared_from_this()](const Outcome<Opened>& opened) {
                          if (!opened) return self->run_.fail(self->name_, opened.error());
                          self->node_ = *opened;
                          self->merge();
                        });
  }

 private:
  // What is not named stays; an empty name would let everybody in.
  void merge() {
    if (!node_.stat.acl && !(change_.read && change_.write && change_.change_acl)) {
      run_.complain(name_ +
                    ": this node does not use named access lists yet, so every list must be set: give all of --read, "
                    "--write and --change-acl");
      return run_.finish(kCellRefused);
    }
    acl_ = node_.stat.acl.value_or(AclNames());
    acl_.read = change_.read.value_or(acl_.read);
    acl_.write = change_.write.value_or(acl_.write);
    acl_.change_acl = change_.change_acl.value_or(acl_.change_acl);
    if (lists_.empty()) return write();
    look_at_cell();
  }

  // What stands before a path of the cell that is looked at.
  std::string prefix() const { return change_.cells.empty() ? "" : "/ls/" + change_.cells[cell_]; }

  void look_at_cell() {
    next_ = 0;
    run_.service().open(prefix().append(state::kAclDirectory), {},
                        [self = shared_from_this()](const Outcome<Opened>& directory) {
                          self->directory_is_open_ = directory && is_open_to_all(directory->stat.acl);
                          self->look_at_next();
                        });
  }

  void look_at_next() {
    if (next_ == lists_.size()) return ++cell_ < change_.cells.size() ? look_at_cell() : write();
    const std::string path = prefix() + path_of_list(lists_[next_++]);
    run_.service().open(path, {}, [self = shared_from_this(), path](const Outcome<Opened>& opened) {
      const bool is_missing = !opened && opened.error().code == CallCode::no_node;
      if (is_missing) return self->refuse(path + " is missing");
      if (!opened) return self->look_at_next();  // it is there, and not for everybody to see
      self->run_.service().get_contents(opened->handle, [self, path](const Outcome<Contents>& list) {
        if (list) return self->judge(path, *list);
        self->look_at_next();
      });
    });
  }

  void judge(const std::string& path, const Contents& list) {
    const ListFaults faults = faults_of_list(list.contents);
    if (faults.principals == 0) {
      return refuse(path + (faults.first.empty() ? " is empty" : " has no valid principal: " + faults.first));
    }
    // A list that this command closes is not open. The directory is closed last, by a member of a list that is closed.
    const std::string changed = path_of(name_);
    const bool file_is_open = path_of(path) != changed && is_open_to_all(list.stat.acl);
    const bool directory_is_open = directory_is_open_ && !state::within(changed, state::kAclDirectory);
    if (file_is_open || directory_is_open) {
      run_.complain(
          fmt::format("{0} can be written by everyone, so anyone can add themselves to the access list: restrict write "
                      "access with `conclave acl {0} set --write LIST --change-acl LIST`",
                      file_is_open ? path : prefix().append(state::kAclDirectory)));
    }
    look_at_next();
  }

  void refuse(const std::string& why) {
    if (change_.force) return look_at_next();
    run_.complain(
        fmt::format("{}, so no one would be granted access: write the access list first, one principal per line (such "
                    "as sasl:alice), or use --force",
                    why));
    run_.finish(kCellRefused);
  }

  void write() {
    run_.service().set_acl(
        node_.handle, acl_, node_.stat.acl_generation, [self = shared_from_this()](const Outcome<Stat>& written) {
          Run& run = self->run_;
          if (!written) return run.fail(self->name_, written.error());
          if (run.json()) {
            run.print(fmt::format("{{\"name\":{},{}}}\n", json_string(self->name_), stat_json(*written)));
          }
          run.finish(kCellDone);
        });
  }

  Run& run_;
  const std::string name_;
  const AclSetOptions change_;
  std::vector<std::string> lists_;  // that the command names, each once
  size_t next_ = 0;
  size_t cell_ = 0;
  Opened node_;
  AclNames acl_;
  bool directory_is_open_ = false;
};

}  // namespace

void run_acl_get(Run& run, const std::string& name) {
  run.service().open(name, {}, [&run, name](const Outcome<Opened>& opened) {
    if (!opened) return run.fail(name, opened.error());
    run.print(run.json() ? acl_json(opened->stat.acl) + "\n" : acl_text(opened->stat.acl));
    run.finish(kCellDone);
  });
}

void run_acl_set(Run& run, const std::string& name, AclSetOptions change) {
  std::make_shared<AclCommand>(run, name, std::move(change))->start();
}

bool is_list(std::string_view name) {
  const auto parsed = chubby::parse_name(name);
  return parsed && state::is_acl_file(parsed->path);
}

ListFaults faults_of_list(BytesView contents) {
  ListFaults out;
  while (!contents.empty()) {
    const std::string_view line = trimmed(take_line(&contents));
    if (line.empty() || line.starts_with('#')) continue;
    const size_t colon = line.find(':');
    const std::string_view scheme = line.substr(0, colon);
    const std::string_view id = colon == std::string_view::npos ? std::string_view() : line.substr(colon + 1);
    std::string fault;
    if (colon == std::string_view::npos) {
      fault =
          fmt::format("the principal \"{}\" has no scheme: write sasl:{} to refer to a user of the cell", line, line);
    } else if (scheme == "aclfile" || !state::valid_acl_id(scheme, id)) {
      fault = fmt::format("\"{}\" is not one of sasl:USER, digest:USER:HASH, x509:SUBJECT, ip:ADDRESS, world:anyone",
                          scheme == "digest" ? "digest:..." : line);
    } else if (scheme == "digest" && id.size() - id.find(':') - 1 != kDigestChars) {
      fault =
          fmt::format("the value after digest:{}: is not a valid hash; expected the SHA-1 of USER:PASSWORD in Base64",
                      id.substr(0, id.find(':')));  // it may be the password
    }
    if (fault.empty()) {
      ++out.principals;
    } else if (out.first.empty()) {
      out.first = std::move(fault);
    }
  }
  return out;
}

}  // namespace conclave::cli
