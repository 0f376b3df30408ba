#include "services/txn/text.h"

#include <algorithm>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "admin/chubby/text.h"
#include "base/printing/json.h"
#include "base/printing/layout.h"
#include "base/printing/printable.h"

namespace conclave::cli {
namespace {

using txn::Member;

std::string member_json(const Member& member) {
  return fmt::format(R"({{"database":{},"ended":{}}})", json_string(member.database), member.ended);
}

std::string branch_line(const txn::RecoveryReport::Branch& branch, bool ended, bool json) {
  if (json) {
    const std::string why = branch.why.empty() ? "" : fmt::format(R"(,"why":{})", json_string(branch.why));
    return fmt::format(R"({{"event":"{}","transaction":"{}","database":{},"decision":"{}"{}}})",
                       ended ? "ended" : "left", branch.transaction, json_string(branch.database),
                       to_string(branch.decision), why);
  }
  return fmt::format("{} {} at {}{}{}{}", branch.transaction, to_string(branch.decision), branch.database,
                     ended ? "" : ": not ended yet", branch.why.empty() ? "" : ": ", branch.why);
}

}  // namespace

std::string transactions_text(const std::vector<ListedTransaction>& transactions) {
  std::vector<std::vector<std::string>> rows = {{"TRANSACTION", "STATE", "SINCE", "ENDED AT"}};
  for (const ListedTransaction& one : transactions) {
    const auto ended = std::ranges::count_if(one.record.members, &Member::ended);
    rows.push_back({one.name, std::string(to_string(one.record.state)), utc(one.modified_ms),
                    fmt::format("{} of {}", ended, one.record.members.size())});
  }
  return columns_text(rows);
}

std::string transactions_json(const std::vector<ListedTransaction>& transactions) {
  std::vector<std::string> out;
  out.reserve(transactions.size());
  for (const ListedTransaction& one : transactions) out.push_back(transaction_json(one));
  return fmt::format("[{}]\n", fmt::join(out, ",\n "));
}

std::string transaction_text(const ListedTransaction& transaction) {
  const txn::Record& record = transaction.record;
  std::string out =
      fmt::format("transaction  {}\nstate        {}\nsince        {}\ntime-out     {} ms\n", transaction.name,
                  to_string(record.state), utc(transaction.modified_ms), record.timeout.ms());
  for (const Member& member : record.members) {
    out += fmt::format("database     {}{}\n", printable(member.database), member.ended ? ": ended" : "");
  }
  return out;
}

std::string transaction_json(const ListedTransaction& transaction) {
  std::vector<std::string> members;
  members.reserve(transaction.record.members.size());
  for (const Member& member : transaction.record.members) members.push_back(member_json(member));
  return fmt::format(R"({{"transaction":"{}","state":"{}","since":"{}","timeout_ms":{},"databases":[{}]}})",
                     transaction.name, to_string(transaction.record.state), utc(transaction.modified_ms),
                     transaction.record.timeout.ms(), fmt::join(members, ","));
}

std::string RecoveryText::lines(const txn::RecoveryReport& report) {
  std::vector<std::string> now;
  now.reserve(report.left.size() + report.foreign.size());
  for (const auto& branch : report.left) now.push_back(branch_line(branch, false, json_));
  for (const auto& foreign : report.foreign) {
    now.push_back(json_ ? fmt::format(R"({{"event":"foreign","database":{},{}}})", json_string(foreign.database),
                                      json_data("name", foreign.name))
                        : fmt::format("{} at {}: prepared by others, left alone", foreign.name, foreign.database));
  }
  for (const auto& trouble : report.troubles) {
    now.push_back(json_ ? fmt::format(R"({{"event":"trouble","where":{},"why":{}}})", json_string(trouble.where),
                                      json_string(trouble.why))
                        : fmt::format("{}: {}", trouble.where, trouble.why));
  }
  for (const auto& warning : report.warnings) {
    now.push_back(json_ ? fmt::format(R"({{"event":"warning","where":{},"why":{}}})", json_string(warning.where),
                                      json_string(warning.why))
                        : fmt::format("{}: warning: {}", warning.where, warning.why));
  }
  for (std::string& line : now) std::ranges::replace(line, '\n', ' ');  // others may give any name
  std::string out;
  for (const auto& branch : report.ended) out += branch_line(branch, true, json_) + '\n';
  for (const std::string& line : now) {
    if (std::ranges::find(told_, line) == told_.end()) out += line + '\n';
  }
  told_ = std::move(now);
  return out;
}

}  // namespace conclave::cli
