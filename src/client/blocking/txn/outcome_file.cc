#include "client/blocking/txn/outcome_file.h"

#include <algorithm>
#include <fmt/format.h>
#include <limits>

#include "base/assert.h"
#include "base/codec/text.h"
#include "commit/names.h"

namespace conclave::txn {
namespace {

using commit::Decision;

constexpr std::string_view kFirstLine = "conclave transaction outcomes 1";
constexpr size_t kNamedCellDigits = 4;
constexpr size_t kTimeDigits = 8;
constexpr size_t kFileDigits = 3;
constexpr int64_t kTimeMaxS = std::numeric_limits<uint32_t>::max();

static_assert(kRandomDigits + kTimeDigits + kNamedCellDigits == commit::kTransactionDigits);

}  // namespace

std::string dated_name(std::string_view random_digits, int64_t wall_s, std::string_view cell) {
  CONCLAVE_ASSERT(random_digits.size() == kRandomDigits && commit::is_cell_name(cell));
  return fmt::format("{}{:08x}{}", random_digits, std::clamp<int64_t>(wall_s, 1, kTimeMaxS),
                     cell.substr(0, kNamedCellDigits));
}

bool is_dated_by(std::string_view transaction, std::string_view cell) {
  return transaction.ends_with(cell.substr(0, kNamedCellDigits));
}

int64_t start_time_s(std::string_view transaction) {
  return parse_hex<uint32_t>(transaction.substr(kRandomDigits, kTimeDigits)).value_or(0);
}

std::string OutcomeFile::name_for(std::string_view transaction) {
  return fmt::format("{:0<{}}", transaction.substr(0, kFileDigits), commit::kTransactionDigits);
}

std::optional<OutcomeFile> OutcomeFile::parse(std::string_view text) {
  const auto parse_line = [&](Decision decision, Line* line) {
    std::string_view words = take_until('\n', &text);
    if (take_until(' ', &words) != to_string(decision)) return false;
    const auto horizon_s = parse_number<int64_t>(take_until(' ', &words), 0, kTimeMaxS);
    line->horizon_s = horizon_s.value_or(0);
    while (!words.empty()) {
      if (line->names.emplace_back(take_until(' ', &words)).size() != commit::kTransactionDigits) return false;
    }
    return horizon_s.has_value();
  };
  OutcomeFile file;
  const bool is_valid = take_until('\n', &text) == kFirstLine && parse_line(Decision::committed, &file.committed_) &&
                        parse_line(Decision::aborted, &file.aborted_) && text.empty();
  return is_valid ? std::optional(std::move(file)) : std::nullopt;
}

std::string OutcomeFile::to_text() const {
  std::string text(kFirstLine);
  const auto append = [&](Decision decision, const Line& line) {
    text += fmt::format("\n{} {}", to_string(decision), line.horizon_s);
    for (const std::string& name : line.names) text.append(1, ' ').append(name);
  };
  append(Decision::committed, committed_);
  append(Decision::aborted, aborted_);
  return text + '\n';
}

Decision OutcomeFile::find(std::string_view transaction) const {
  if (std::ranges::contains(committed_.names, transaction)) return Decision::committed;
  return std::ranges::contains(aborted_.names, transaction) ? Decision::aborted : Decision::open;
}

bool OutcomeFile::may_have_dropped(std::string_view transaction, Decision decision) const {
  return start_time_s(transaction) <= (decision == Decision::committed ? committed_ : aborted_).horizon_s;
}

bool OutcomeFile::add(std::string_view transaction, Decision decision) {
  CONCLAVE_ASSERT(decision != Decision::open);
  const Decision listed = find(transaction);
  if (listed == decision || listed == Decision::committed) return false;
  std::erase(aborted_.names, transaction);
  const bool commits = decision == Decision::committed;
  Line& line = commits ? committed_ : aborted_;
  line.names.emplace_back(transaction);
  if (line.names.size() > (commits ? kCommittedMax : kAbortedMax)) {
    const auto oldest = std::ranges::min_element(line.names, {}, start_time_s);
    line.horizon_s = std::max(line.horizon_s, start_time_s(*oldest));
    line.names.erase(oldest);
  }
  return true;
}

bool OutcomeFile::block(std::string_view transaction) {
  if (may_have_dropped(transaction, Decision::aborted)) return false;
  aborted_.horizon_s = start_time_s(transaction);
  return true;
}

void OutcomeFile::drop_expired(int64_t wall_s) {
  std::erase_if(committed_.names, [&](const std::string& name) {
    if (start_time_s(name) >= wall_s - kCommitKeptS) return false;
    committed_.horizon_s = std::max(committed_.horizon_s, start_time_s(name));
    return true;
  });
}

}  // namespace conclave::txn
