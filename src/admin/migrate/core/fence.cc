#include "admin/migrate/core/fence.h"

#include <fmt/format.h>
#include <string>
#include <string_view>

#include "base/codec/text.h"
#include "env/whole_file.h"
#include "wire/apache/data_files.h"

namespace conclave::migrate {
namespace {

using wire::apache::kVersionFolder;

constexpr size_t kFenceBytesMax = 4 << 20;
constexpr std::string_view kTransactionKey = "transaction=";
constexpr std::string_view kOfCell =
    "This server is a replica of a Conclave cell, so ZooKeeper's data here is outdated.\n"
    "To return to ZooKeeper with the current data, run: conclave migrate rollback --zoo-cfg FILE\n";
constexpr std::string_view kOfEnsemble =
    "This server was stopped while its ensemble was becoming a Conclave cell.\n"
    "Start conclave migrate join again. It either completes the migration or removes this file.\n";

std::string fence_path() {
  return fmt::format("{}/{}", kVersionFolder, wire::apache::kFenceFile);
}

}  // namespace

Result<> write_fence(env::Files& logs, const Fence& fence) {
  if (read_fence(logs).value_or(std::nullopt) == fence) return {};
  const std::string text =
      fmt::format("This file keeps Apache ZooKeeper from starting. Do not delete it.\n{}\nstate={}\n{}{}\n",
                  fence.is_cell ? kOfCell : kOfEnsemble, fence.is_cell ? "cell" : "proposed", kTransactionKey,
                  to_hex(fence.transaction));
  if (auto made = logs.make_directory(kVersionFolder); !made) return made;
  // ZooKeeper would take a leftover whose name begins with "log." for a log.
  const std::string unfinished = fmt::format("{}/fence.tmp", kVersionFolder);
  auto file = logs.open(unfinished, env::Files::Open::create_or_truncate);
  if (!file) return std::unexpected(file.error());
  if (auto written = (*file)->write_and_sync(0, text); !written) return written;
  if (auto put = env::put_in_place(logs, unfinished, fence_path()); !put) return put;
  return logs.sync_directory("");
}

Result<std::optional<Fence>> read_fence(env::Files& logs) {
  const auto there = logs.exists(fence_path());
  if (!there) return std::unexpected(there.error());
  if (!*there) return std::nullopt;
  const auto file = logs.open(fence_path(), env::Files::Open::read_only);
  const auto text = file ? (*file)->read_at(0, kFenceBytesMax) : std::unexpected(file.error());
  if (!text) return std::unexpected(text.error());
  std::optional<bool> is_cell;
  std::optional<Bytes> transaction;
  for (std::string_view rest = *text; !rest.empty();) {
    const std::string_view line = take_line(&rest);
    if (line == "state=cell" || line == "state=proposed") is_cell = line == "state=cell";
    if (line.starts_with(kTransactionKey)) transaction = parse_hex_bytes(line.substr(kTransactionKey.size()));
  }
  if (!is_cell || !transaction) return fail(ErrorKind::corrupt, fence_path() + " is damaged");
  return Fence{.is_cell = *is_cell, .transaction = *std::move(transaction)};
}

Result<> remove_fence(env::Files& logs) {
  const auto there = logs.exists(fence_path());
  if (!there || !*there) return there ? Result<>() : std::unexpected(there.error());
  if (auto removed = logs.remove(fence_path()); !removed) return removed;
  return logs.sync_directory(kVersionFolder);
}

}  // namespace conclave::migrate
