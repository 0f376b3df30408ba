#include "client/blocking/txn/history.h"

#include <cstdlib>
#include <utility>

#include "env/clock.h"

namespace conclave::txn {

using blocking::CallOptions;
using chubby::CallCode;
using chubby::Creation;

int64_t wall_clock_ms(const blocking::Core& core) {
  int64_t now_ms = 0;
  core.run([&] { now_ms = core.clock().wall_ms(); });
  return now_ms;
}

History::History(const blocking::Client& client, std::string path, blocking::Handle handle,
                 std::string_view transaction)
    : core_(client.core()), path_(std::move(path)), handle_(std::move(handle)), transaction_(transaction) {}

chubby::Outcome<History> History::read(const blocking::Client& client, const std::string& directory,
                                       std::string_view transaction, const CallOptions& call) {
  const std::string outcomes = directory + "/outcomes";
  const std::string path = outcomes + '/' + OutcomeFile::name_for(transaction);
  const chubby::OpenOptions options = {
      .mode = {.read = true, .write = true}, .creation = Creation::if_missing, .contents = OutcomeFile().to_text()};
  auto handle = client.open(path, options, call);
  if (!handle && handle.error().code == CallCode::no_node) {
    handle = client.open(outcomes, {.creation = Creation::if_missing, .directory = true}, call);
    if (handle) handle = client.open(path, options, call);
  }
  if (!handle) return std::unexpected(std::move(handle.error()));
  History history(client, path, *std::move(handle), transaction);
  if (auto loaded = history.load(call); !loaded) return std::unexpected(std::move(loaded.error()));
  return history;
}

chubby::Outcome<void> History::load(const CallOptions& call) {
  const auto read = handle_.get_contents(call);
  if (!read) return std::unexpected(read.error());
  auto file = OutcomeFile::parse(read->contents);
  if (!file) return chubby::failed(CallCode::bad_argument, path_ + " is not a valid list of transaction outcomes");
  file_ = *std::move(file);
  generation_ = read->stat.content_generation;
  modified_ms_ = read->stat.modified_ms;
  return {};
}

Decision History::outcome() const {
  if (listed() != Decision::open) return listed();
  if (file_.may_have_dropped(transaction_, Decision::committed)) return Decision::open;
  const int64_t age_s = wall_clock_ms(*core_) / 1000 - start_time_s(transaction_);
  return std::abs(age_s) < kCompleteForS ? Decision::aborted : Decision::open;
}

bool History::allows_commit() const {
  return listed() == Decision::open && !file_.may_have_dropped(transaction_, Decision::aborted);
}

chubby::Outcome<void> History::add(Decision decision, const CallOptions& call) {
  for (;;) {
    OutcomeFile changed = file_;
    changed.drop_expired(modified_ms_ / 1000);  // This is the cell's clock, because a program's may be wrong.
    if (!(decision == Decision::open ? changed.block(transaction_) : changed.add(transaction_, decision))) return {};
    const auto written = handle_.set_contents(changed.to_text(), generation_, call);
    if (written) {
      file_ = std::move(changed);
      generation_ = written->content_generation;
      return {};
    }
    if (written.error().code != CallCode::generation_mismatch) return std::unexpected(written.error());
    if (auto loaded = load(call); !loaded) return loaded;
  }
}

}  // namespace conclave::txn
