#include "services/mirror/core/lock.h"

#include <algorithm>
#include <fmt/format.h>
#include <utility>

#include "client/subtree/reader.h"
#include "services/mirror/core/session.h"

namespace conclave::mirror {
namespace {

using client::ErrorCode;

// "auth" stands for the identities of the session.
client::Acl acl_of_record() {
  return {{.permissions = wire::zookeeper::kPermissionRead}, {.scheme = "auth", .id = ""}};
}

}  // namespace

Lock::Lock(client::Client& client, const Options& options, std::function<void(const std::string&)> on_standby,
           Done done)
    : client_(client), options_(options), on_standby_(std::move(on_standby)), done_(std::move(done)) {
  look();
}

template <class T, class Then>
client::Completion<T> Lock::answer(Then then) {
  return alive_.guard([this, then = std::move(then)](const client::Outcome<T>& outcome) {
    if (!outcome) return on_error(outcome.error());
    then(*outcome);
  });
}

void Lock::look() {
  // The replica may not have applied yet what the last writer did.
  client_.sync(kDirectory, [](const client::Outcome<void>&) {});
  client_.get(kDirectory, nullptr, alive_.guard([this](const client::Outcome<client::NodeData>& directory) {
    if (!directory && directory.error() == ErrorCode::no_node) {
      return change({client::CreateOperation{.path = std::string(kDirectory)}}, [this] { look(); });
    }
    if (!directory) return on_error(directory.error());
    client_.children(kDirectory, nullptr,
                     answer<client::Children>(
                         [this, node = *directory](const client::Children& all) { on_directory(node, all.names); }));
  }));
}

// Setting the directory keeps two mirrors whose copies overlap from both being made at once.
void Lock::on_directory(const client::NodeData& directory, const std::vector<std::string>& names) {
  const std::string name = name_of(options_.into);
  for (const std::string& other : names) {
    if (other == name || !overlap(into_of(other), options_.into)) continue;
    return finish(
        fail(ErrorKind::already_exists,
             fmt::format("{} overlaps {}, the destination of another mirror; if that mirror is unused, delete {}/{}",
                         options_.into, into_of(other), kDirectory, other)));
  }
  if (std::ranges::find(names, name) != names.end()) return read_record();
  change({client::SetOperation{std::string(kDirectory), directory.data, directory.stat.version},
          client::CreateOperation{record_path(options_.into), padded_text(Record()), {.acl = acl_of_record()}}},
         [this] { read_record(); });
}

void Lock::read_record() {
  const std::string path = record_path(options_.into);
  client_.get(path, nullptr, answer<client::NodeData>([this, path](const client::NodeData& node) {
                auto record = parse_record(node.data);
                if (!record) return finish(fail(record.error().kind, path + ": " + record.error().message));
                taken_ = {.record = *std::move(record), .version = node.stat.version};
                client_.get_acl(path,
                                answer<client::NodeAcl>([this](const client::NodeAcl& rights) { on_acl(rights.acl); }));
              }));
}

void Lock::on_acl(const client::Acl& acl) {
  std::ranges::copy_if(acl, std::back_inserter(taken_.writers), [](const client::AclEntry& entry) {
    return entry.permissions == wire::zookeeper::kPermissionAll;
  });
  client_.exists(writer_path(options_.into), nullptr, alive_.guard([this](const client::Outcome<client::Stat>& lock) {
    take(lock && lock->ephemeral_owner == client_.session().value);
  }));
}

// Also while another process has the lock: a standby without the rights to take over is to fail now.
void Lock::take(bool is_ours) {
  // The status must not say `following` before this process has seen both sides.
  if (Record& record = taken_.record; !record.origins.empty() && record.trouble.kind == Trouble::Kind::none) {
    record.trouble = Trouble::waiting("comparing the source subtree with the mirrored copy");
  }
  std::vector<client::Operation> operations;
  if (!is_ours) {
    operations.emplace_back(client::CreateOperation{
        writer_path(options_.into), options_.process, {.mode = client::CreateMode::ephemeral, .acl = acl_of_record()}});
  }
  operations.emplace_back(client::SetOperation{record_path(options_.into), padded_text(taken_.record), taken_.version});
  client_.multi(operations, answer<client::MultiOutcome>([this](const client::MultiOutcome& outcome) {
                  if (outcome.error == ErrorCode::node_exists) return stand_by();
                  if (outcome.error != ErrorCode::ok) return on_error(outcome.error);
                  taken_.version = outcome.parts.back().stat.value_or(client::Stat()).version;
                  finish(std::move(taken_));
                }));
}

void Lock::stand_by() {
  client_.get(writer_path(options_.into), alive_.guard([this](const client::WatchEvent&) { look(); }),
              answer<client::NodeData>([this](const client::NodeData& lock) { on_standby_(lock.data); }));
}

void Lock::change(const std::vector<client::Operation>& operations, std::function<void()> then) {
  client_.multi(operations,
                answer<client::MultiOutcome>([this, then = std::move(then)](const client::MultiOutcome& outcome) {
                  outcome.error == ErrorCode::ok ? then() : on_error(outcome.error);
                }));
}

void Lock::on_error(ErrorCode error) {
  using enum ErrorCode;
  if (error == no_node || error == node_exists || error == bad_version) return look();
  if (subtree::is_lost(error)) return finish(fail(ErrorKind::unavailable, std::string(to_string(error))));
  if (is_full(error)) return finish(fail(ErrorKind::limit, std::string(kTargetIsFull)));
  const std::string path = record_path(options_.into);
  if (error != no_auth) return finish(fail(ErrorKind::invalid_argument, fmt::format("{}: {}", path, to_string(error))));
  finish(fail(ErrorKind::invalid_argument,
              fmt::format("no permission to write {} in the target cell: use --auth with the identity that created "
                          "that node, or with an identity that may create the node",
                          path)));
}

void Lock::finish(Result<Taken> result) {
  alive_.end();
  done_(std::move(result));
}

}  // namespace conclave::mirror
