#include "server/site/marks.h"

#include <filesystem>
#include <fmt/format.h>
#include <sstream>
#include <string_view>

#include "os/files/files.h"
#include "os/read_file.h"

namespace conclave::server {
namespace {

constexpr std::string_view kSupersededFile = "SUPERSEDED";
constexpr std::string_view kFormerReplicasFile = "FORMER_REPLICAS";

Result<> write_mark(const std::string& directory, std::string_view name, const std::string& text) {
  auto files = os::Files::open_directory(directory);
  if (!files) return std::unexpected(files.error());
  auto file = (*files)->open(name, env::Files::Open::create_or_truncate);
  if (!file) return std::unexpected(file.error());
  if (auto written = (*file)->write_and_sync(0, text); !written) return written;
  return (*files)->sync_directory("");
}

bool is_there(const std::string& path) {
  std::error_code error;
  return std::filesystem::exists(path, error);
}

}  // namespace

std::string superseded_by(CellId successor) {
  return fmt::format(
      "the cell was recovered without this data directory, as incarnation {0:016x} (conclave site recover). Keep the "
      "directory: it may have writes that the cell has lost. To join the cell, set cell.incarnation to {0:016x}, start "
      "with an empty data directory, and run conclave member add",
      successor.value);
}

Result<> mark_superseded(const std::string& data_directory, CellId successor) {
  return write_mark(data_directory, kSupersededFile, superseded_by(successor) + "\n");
}

std::optional<std::string> why_superseded(const std::string& data_directory) {
  const std::string path = fmt::format("{}/{}", data_directory, kSupersededFile);
  if (!is_there(path)) return std::nullopt;
  const std::string text = os::read_whole_file(path).value_or("");  // a full disk leaves it empty
  const std::string line = text.substr(0, text.find_first_of("\r\n"));
  return fmt::format("{}: {}", path,
                     line.empty() ? "this data directory is obsolete: the cell was recovered without it" : line);
}

Result<> write_former_replicas(const std::string& data_directory, const std::vector<env::Address>& addresses) {
  std::string text;
  for (const env::Address& address : addresses) text += fmt::format("{} {}\n", address.host, address.port);
  return write_mark(data_directory, kFormerReplicasFile, text);
}

Result<std::vector<env::Address>> read_former_replicas(const std::string& data_directory) {
  const std::string path = fmt::format("{}/{}", data_directory, kFormerReplicasFile);
  std::vector<env::Address> addresses;
  if (!is_there(path)) return addresses;
  const auto text = os::read_whole_file(path);
  if (!text) return std::unexpected(text.error());
  constexpr std::string_view kByteOrderMark = "\xef\xbb\xbf";
  std::istringstream lines(text->substr(text->starts_with(kByteOrderMark) ? kByteOrderMark.size() : 0));
  size_t number = 0;
  for (std::string line; std::getline(lines, line);) {
    ++number;
    std::istringstream words(line);
    std::string host, more;
    int64_t port = 0;
    if (!(words >> host)) continue;
    if (!(words >> port) || port < 1 || port > UINT16_MAX || words >> more) {
      return fail(ErrorKind::corrupt, fmt::format("{}:{}: expected a host, a space and a port", path, number));
    }
    addresses.push_back({.host = host, .port = static_cast<uint16_t>(port)});
  }
  return addresses;
}

}  // namespace conclave::server
