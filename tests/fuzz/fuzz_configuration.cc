// Texts as conclave.toml and as zoo.cfg (with its myid and dynamic file): any text gives a configuration that holds
// together or problems that name file, line and reason. The input: a byte that chooses the format, then the texts,
// parted by bytes 0xFF. A TOML text is read as a file of tenants, too.
#include <algorithm>
#include <map>

#include "input.h"
#include "security/tenants/tenants.h"
#include "server/configuration.h"
#include "server/tenants/file.h"

namespace conclave::fuzz {
namespace {

std::string until_separator(BytesView* rest) {
  const size_t end = std::min(rest->find('\xFF'), rest->size());
  std::string out(rest->substr(0, end));
  rest->remove_prefix(std::min(end + 1, rest->size()));
  return out;
}

void check(const server::Configuration& configuration, const settings::Problems& problems) {
  for (const settings::Problem& problem : problems.sorted()) {
    require(!problem.reason.empty(), "a problem says why");
    require(!problem.where.file.empty(), "a problem names its file");
    (void)to_string(problem);
  }
  if (problems.has_errors()) return;
  const settings::MemberSetting& self = configuration.self();
  require(self.id >= 0, "the own id is in range");
  require(std::ranges::is_sorted(configuration.cell.members, {}, &settings::MemberSetting::id), "members are sorted");
  const bool voters = std::ranges::any_of(configuration.cell.members, [](const auto& member) { return member.voter; });
  require(voters, "somebody votes");
  require(configuration.clients.options.session_timeout_min_ms <= configuration.clients.options.session_timeout_max_ms,
          "time-outs are in order");
  require(configuration.replica.options.consensus.heartbeat.ms() <
              configuration.replica.options.consensus.election_timeout_min.ms(),
          "a heartbeat is shorter than an election time-out");
  (void)configuration.cell.id();
}

void check_as_tenants(std::string_view text) {
  settings::Problems problems;
  auto definitions = server::parse_tenants(text, "given", &problems);
  if (problems.has_errors()) return;
  tenants::Tenants all;
  all.define(std::move(definitions));
  for (const tenants::Tenant* const tenant : all.defined()) {
    for (const std::string& subtree : tenant->definition.subtrees) {
      require(all.of_path(subtree) == tenant, "a subtree belongs to its tenant");
    }
  }
}

}  // namespace
}  // namespace conclave::fuzz

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace conclave;
  fuzz::Input in(data, size);
  const bool toml = in.flag();
  BytesView rest = in.take_rest();
  const std::string text = fuzz::until_separator(&rest);
  const std::string id = fuzz::until_separator(&rest);
  const std::string dynamic = fuzz::until_separator(&rest);
  const auto read = [&](const std::string& path) -> Result<std::string> {
    if (path == "given") return text;
    if (path.ends_with("/myid")) return id;
    if (path.ends_with("missing")) return fail(ErrorKind::io, "cannot be opened: No such file or directory");
    return dynamic;
  };
  settings::Problems problems;
  const server::Configuration configuration =
      toml ? server::load_toml("given", read, &problems) : server::load_zoo_cfg("given", read, &problems);
  fuzz::check(configuration, problems);
  if (toml) fuzz::check_as_tenants(text);
  return 0;
}
