#include "services/etcd/rollback.h"

#include <algorithm>
#include <fmt/format.h>
#include <utility>
#include <vector>

#include "base/log.h"
#include "base/printing/printable.h"
#include "env/whole_file.h"
#include "frontend/etcd/core/members.h"
#include "os/files/files.h"
#include "os/peers/peer_wire.h"
#include "os/read_file.h"
#include "security/login/bcrypt.h"
#include "services/etcd/core/json_fields.h"
#include "services/etcd/core/room.h"
#include "services/etcd/core/wal.h"
#include "state/keys/planner/closure.h"

namespace conclave::takeover {
namespace {

namespace fs = std::filesystem;

constexpr Duration kLookInterval = Duration::millis(100);
constexpr Duration kRetryAfter = Duration::seconds(5);
constexpr std::string_view kRolledBack = "rolled back";  // It takes the place of the member's URLs.
constexpr size_t kQueuedBytesMax = 16 << 20;
// The cell may hold elections, and serve, between the request and the seal.
constexpr uint64_t kTermsAhead = 1 << 16, kEntriesAhead = 1 << 24;

uint64_t free_bytes_in(const fs::path& directory) {
  std::error_code unknown;  // The result is then the largest number.
  return fs::space(directory, unknown).available;
}

}  // namespace

// Worker thread only. While the fence exists, etcd's files do not count, so a crash only repeats these steps.
class Rollback::Output {
 public:
  Output(Directory directory, const api::WalMetadata& identity, Seal seal)
      : directory_(std::move(directory)), identity_(identity), seal_(std::move(seal)) {}

  Result<> append(BytesView bytes, bool is_last) {
    if (result_ && file_ == nullptr) result_ = begin();
    if (result_) result_ = file_->write_at(std::exchange(size_, size_ + bytes.size()), bytes);
    if (result_ && is_last) result_ = finish();
    return result_;
  }

 private:
  Result<> begin() {
    if (auto removed = directory_.remove_etcd_files(); !removed) return removed;
    auto files = os::Files::open_directory(directory_.snap());
    if (!files) return std::unexpected(files.error());
    files_ = *std::move(files);
    auto file = files_->open("db", env::Files::Open::create_new);
    if (!file) return std::unexpected(file.error());
    file_ = *std::move(file);
    return {};
  }

  Result<> finish() {
    const api::WalSnapshot& at = seal_.snapshot;
    if (auto synced = file_->sync(); !synced) return synced;
    for (const auto& [path, bytes] :
         {std::pair(directory_.snap() / fmt::format("{:016x}-{:016x}.snap", at.term, at.index),
                    write_raft_snapshot(at, seal_.members)),
          std::pair(directory_.wal() / "0000000000000000-0000000000000000.wal", write_wal(identity_, at))}) {
      if (auto written = write_file(path, bytes); !written) return written;
    }
    return directory_.remove_fence();
  }

  const Directory directory_;
  const api::WalMetadata identity_;
  const Seal seal_;
  std::unique_ptr<os::Files> files_;
  std::unique_ptr<env::File> file_;
  uint64_t size_ = 0;
  Result<> result_;
};

Rollback::Rollback(const env::World& world, env::Worker& worker, env::Network& peers, replica::ReplicaPort& replica,
                   const Directory& directory, const Record& record, uint64_t quota_bytes,
                   std::function<Members()> members)
    : world_(world),
      worker_(worker),
      peers_(peers),
      replica_(replica),
      directory_(directory),
      identity_{record.member, record.cluster},
      members_(std::move(members)),
      room_{.quota_bytes = quota_bytes},
      progress_(record.is_rolled_back ? Progress::written : Progress::idle) {
  std::error_code ignored;  // Nobody waits for a request from before this start.
  fs::remove(directory_.replica() / kRollbackRequestFile, ignored);
  tick();
}

void Rollback::tick() {
  timer_ = world_.executor.schedule(kLookInterval, [this] { tick(); });
  look_for_request();
  const auto sealed = seal();
  if (!sealed || replica_.healing()) return;
  // Until the replica has a snapshot, it needs etcd's old files for a restart.
  if (progress_ == Progress::idle && world_.clock.now() >= retry_at_ && replica_.status().snapshot != Index())
    begin_writing(*sealed);
  report(*sealed);
}

// --- the request

// It also measures the disks, so that a hung one cannot block the event loop.
void Rollback::look_for_request() {
  if (std::exchange(is_looking_, true)) return;
  const auto number = std::make_shared<std::string>();
  const auto room = std::make_shared<Room>(room_);
  worker_.submit(
      [number, room, directory = directory_] {
        room->free_bytes = free_bytes_in(directory.replica());
        room->wal_free_bytes = free_bytes_in(directory.wal());
        const fs::path path = directory.replica() / kRollbackRequestFile;
        const auto text = os::read_whole_file(path);
        if (std::error_code ignored; text && fs::remove(path, ignored)) *number = *text;
      },
      alive_.guard([this, number, room] {
        is_looking_ = false;
        room_ = *room;
        if (number->empty()) return;
        request_ = *number;
        if (!seal()) ask_for_room();
      }));
}

std::optional<Rollback::Seal> Rollback::seal() const {
  const auto& announcements = replica_.state().keyspace().urls();
  if (keys::closure_of(announcements) != keys::Closure::rollback) return std::nullopt;
  const nlohmann::json json =
      parse_json(announcements.at(keys::kClosureMember).substr(keys::kClosedForRollback.size()));
  Seal seal{{number_of(field(json, "index")), number_of(field(json, "term")), api::ConfState()},
            members_from(field(json, "members")).value_or(Members()),
            static_cast<int64_t>(number_of(field(json, "historyFrom")))};
  for (const Member& member : seal.members) {
    (member.is_learner ? seal.snapshot.conf_state->learners : seal.snapshot.conf_state->voters).push_back(member.id);
  }
  return find(seal.members, identity_.member_id) != nullptr ? std::optional(seal) : std::nullopt;
}

std::optional<std::string> Rollback::objection() const {
  const keys::Keyspace& keyspace = replica_.state().keyspace();
  if (!replica_.serving()) return "this replica does not serve: check it with `conclave status`";
  if (keys::closure_of(keyspace.urls()) != keys::Closure::none) return "an import has not finished";
  for (const frontend::etcd::Member& member : frontend::etcd::members_of(replica_)) {
    if (!member.has_etcd_id)
      return fmt::format("replica {} does not run as `conclave etcd server`: remove it", member.id);
    if (!member.replica.connected || !member.has_started() || member.awaits_vote) {
      return fmt::format("the member {:x} at {} is down, or has not caught up: start it, or remove it", member.id,
                         env::to_string(member.replica.peer_address));
    }
  }
  for (const auto& [name, user] : keyspace.users().users()) {
    if (user.password.starts_with("$scrypt$")) {
      return fmt::format("etcd could not check the password of the user {}: set it again with `etcdctl user passwd`",
                         printable(name));
    }
  }
  if (replica_.state().node_count() > state::Service().node_count()) {
    return "the cell has ZooKeeper nodes, which etcd cannot hold: delete them";
  }
  return std::nullopt;
}

// The seal ends the service for good, so every member must be able to write etcd's files and to run etcd on them.
void Rollback::ask_for_room() {
  inquiries_.clear();
  if (const auto why = objection()) return answer(kRefused, *why);
  for (const Member& member : members_()) {
    Inquiry* const asked = &inquiries_.emplace_back(member);
    if (member.id == identity_.member_id) {
      asked->room = room();
      continue;
    }
    http::Question question{.server = member.peer().address, .target = std::string(os::kMemberReportPath)};
    asked->call = std::make_unique<http::Call>(world_.executor, peers_, std::move(question),
                                               std::bind_front(&Rollback::on_room, this, asked));
  }
  begin();
}

void Rollback::on_room(Inquiry* asked, const Result<http::Response>& response) {
  const auto report = response ? decode_report(response->body) : std::nullopt;
  if (!report || report->stage != Stage::cell || report->member != asked->member.id) {
    answer(kRefused, fmt::format("the member {} has not reported its free disk space ({}): repeat the command",
                                 asked->member.title(), response ? "it runs no replica" : response.error().message));
    return inquiries_.clear();
  }
  asked->room = report->room;
  asked->call.reset();
  begin();
}

void Rollback::begin() {
  if (seal() || std::ranges::any_of(inquiries_, [](const Inquiry& one) { return one.call != nullptr; })) return;
  if (const auto why = objection()) return answer(kRefused, *why);
  std::vector<MemberRoom> rooms;
  for (const Inquiry& one : inquiries_) rooms.push_back({one.member.title(), one.room});
  const auto history_from = start_of_history(replica_.state().keyspace(), rooms);
  if (!history_from) return answer(kRefused, history_from.error().message);
  const nlohmann::json json{{"index", replica_.status().applied.value + kEntriesAhead},
                            {"term", replica_.state().last_zxid().epoch().value + kTermsAhead},
                            {"members", to_json(members_())},
                            {"historyFrom", *history_from}};
  announce(keys::kClosureMember, std::string(keys::kClosedForRollback) + json_text(json));
}

void Rollback::announce(uint8_t member, std::string text) {
  is_announcing_ = true;
  const keys::Request request{keys::Caller::cell(), keys::AnnounceRequest{member, std::move(text)}};
  replica_.submit({.body = state::KeysRequest{encode(request)}}, alive_.guard([this](const replica::Reply&) {
    is_announcing_ = false;
    if (!seal())
      answer(kRefused, "the cell has lost its quorum, so the rollback may or may not have begun: repeat the command");
  }));
}

void Rollback::report(const Seal& seal) {
  const auto& announcements = replica_.state().keyspace().urls();
  std::string waiting;
  for (const Member& member : seal.members) {
    const auto announced = announcements.find(member.replica);
    if (announced != announcements.end() && announced->second == kRolledBack) continue;
    waiting += (waiting.empty() ? "" : ", ") + member.title();
    const bool is_due = member.id == identity_.member_id && progress_ == Progress::written;
    if (is_due && !is_announcing_ && replica_.serving()) announce(member.replica, std::string(kRolledBack));
  }
  is_complete_ = waiting.empty();
  is_complete_ ? answer(kDone, "") : answer(kRunning, "waiting for " + waiting);
}

void Rollback::answer(std::string_view outcome, const std::string& message) {
  const std::string text = fmt::format("{}\n{}\n{}\n", request_, outcome, message);
  if (request_.empty() || std::exchange(answered_, text) == text) return;
  worker_.submit(
      [path = directory_.replica() / kRollbackAnswerFile, text] { static_cast<void>(write_file(path, text)); }, [] {});
}

// --- etcd's files

void Rollback::begin_writing(const Seal& seal) {
  log::info("etcd", "the cell is being rolled back: writing etcd's files",
            {{"directory", directory_.snap().parent_path().string()}});
  const api::ConfState& roles = *seal.snapshot.conf_state;
  frontend::etcd::DatabaseFile::Extras extras{
      .index = seal.snapshot.index,
      .keeps_authentication = true,
      .history_from = seal.history_from,
      .term = seal.snapshot.term,
      .conf_state = json_text({{"voters", roles.voters}, {"learners", roles.learners}})};
  for (Member member : seal.members) {
    member.replica = 0;
    member.has_joined = false;
    extras.members[fmt::format("{:x}", member.id)] = json_text(to_json(member));
  }
  pin_ = database_.emplace(replica_.state().keyspace(), std::move(extras)).pin();
  is_prepared_ = false;
  output_ = std::make_shared<Output>(directory_, identity_, seal);
  progress_ = Progress::writing;
  job_.wake();
}

env::Progress Rollback::write_next(Budget& budget) {
  if (!database_) return env::Progress::done;
  if (!pin_.holds() || replica_.healing()) {
    on_written(fail(ErrorKind::unavailable, "the replica has replaced its state"), false);
    return env::Progress::done;
  }
  if (is_prepared_ = is_prepared_ || database_->prepare(budget); !is_prepared_) return env::Progress::more;
  if (queued_bytes_ > kQueuedBytesMax) return env::Progress::blocked;
  Bytes bytes = database_->next(budget);
  const bool is_last = database_->bytes_left() == 0;
  const size_t size = bytes.size();
  const auto result = std::make_shared<Result<>>();
  queued_bytes_ += size;
  worker_.submit(
      [output = output_, bytes = std::move(bytes), is_last, result] { *result = output->append(bytes, is_last); },
      alive_.guard([this, output = output_, size, is_last, result] {
        queued_bytes_ -= size;
        job_.wake();
        if (output == output_) on_written(*result, is_last);
      }));
  if (is_last) database_.reset();
  return env::done_if(is_last);
}

void Rollback::on_written(const Result<>& written, bool is_last) {
  if (written && !is_last) return;
  database_.reset();
  pin_ = {};
  output_.reset();
  progress_ = written ? Progress::written : Progress::idle;
  retry_at_ = world_.clock.now() + kRetryAfter;
  if (written)
    return log::info("etcd", "this member is rolled back, and serves no clients: replace the program with etcd");
  log::error("etcd", "cannot write etcd's files; trying again", {{"reason", written.error().message}});
}

}  // namespace conclave::takeover
