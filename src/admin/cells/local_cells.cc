#include "admin/cells/local_cells.h"

#include <algorithm>
#include <filesystem>
#include <fmt/format.h>
#include <map>

#include "os/read_file.h"
#include "server/configuration.h"
#include "server/options.h"

namespace conclave::cli {
namespace {

Result<std::vector<std::string>> configuration_files(const std::string& place) {
  std::error_code error;
  if (std::filesystem::is_regular_file(place, error)) return std::vector{place};
  std::vector<std::string> files;
  for (std::filesystem::directory_iterator at(place, error), end; !error && at != end; at.increment(error)) {
    if (at->path().extension() == ".toml") files.push_back(at->path().string());
  }
  if (!error && !files.empty()) return files;
  return fail(ErrorKind::not_found,
              fmt::format("cannot read the cells' configuration files from {}: {}; check --config", place,
                          error ? error.message() : "the directory contains no .toml file"));
}

Result<LocalCell> read_local_cell(const std::string& file, bool tls) {
  settings::Problems problems;
  const server::Configuration configuration = server::load_toml(file, os::read_whole_file, &problems);
  if (problems.has_errors()) {
    std::string text = "a configuration file is invalid:";
    for (const settings::Problem& problem : problems.sorted()) text += "\n" + to_string(problem);
    return fail(ErrorKind::invalid_argument, text);
  }
  const std::vector<env::Address> secure = server::secure_addresses(configuration);
  if (tls && secure.empty()) return fail(ErrorKind::invalid_argument, file + ": the cell has no TLS port configured");
  LocalCell cell{.name = configuration.cell.name,
                 .id = configuration.cell.id(),
                 .replicas = {},
                 .local = {},
                 .data_directory = configuration.replica.data_directory,
                 .journal_directory = configuration.replica.journal_directory};
  for (const settings::MemberSetting& member : configuration.cell.members) {
    // A member without an address for clients is assumed to have the same port as this replica.
    env::Address address = member.client_address.value_or(env::Address{"", configuration.self().client_address->port});
    if (address.host.empty() || address.host == "0.0.0.0" || address.host == "::") {
      address.host = member.peer_addresses.empty() ? "127.0.0.1" : member.peer_addresses.front().host;
    }
    if (tls) address.port = secure.front().port;
    if (member.id == configuration.replica.id) cell.local = address;
    cell.replicas.push_back(std::move(address));
  }
  return cell;
}

}  // namespace

Result<std::vector<LocalCell>> read_local_cells(const std::vector<std::string>& places, bool tls) {
  std::vector<LocalCell> cells;
  std::map<std::string, std::string> files_by_cell;
  for (const std::string& place : places) {
    auto files = configuration_files(place);
    if (!files) return std::unexpected(files.error());
    std::ranges::sort(*files);
    for (const std::string& file : *files) {
      auto cell = read_local_cell(file, tls);
      if (!cell) return std::unexpected(cell.error());
      if (const auto [other, fresh] = files_by_cell.emplace(cell->name, file); !fresh) {
        return fail(ErrorKind::invalid_argument,
                    fmt::format("{} and {} both configure the cell \"{}\": each cell needs its own cell.name",
                                other->second, file, cell->name));
      }
      cells.push_back(*std::move(cell));
    }
  }
  std::ranges::sort(cells, {}, &LocalCell::name);
  return cells;
}

}  // namespace conclave::cli
