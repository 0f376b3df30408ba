#include "admin/site/members.h"

#include <algorithm>
#include <fmt/format.h>
#include <set>

#include "base/crypto/cell_uid.h"
#include "base/server_number.h"
#include "client/zookeeper/four_letter.h"
#include "consensus/factory/engine_kind.h"
#include "health/four_letter.h"
#include "os/world.h"
#include "replica/members/members.h"
#include "server/options.h"
#include "state/txn/member_number.h"

namespace conclave::cli {
namespace {

// A member without an address for clients is assumed to have the port of the local replica.
void set_addresses(const state::MemberAddress& address, uint16_t local_port, SiteMember* member) {
  if (!address.peers.empty()) member->peer = {.host = address.peers.front().host, .port = address.peers.front().port};
  member->client = {.host = "", .port = local_port};
  if (address.client) member->client = {.host = address.client->host, .port = address.client->port};
  const std::string& host = member->client.host;
  if (host.empty() || host == "0.0.0.0" || host == "::") member->client.host = member->peer.host;
}

}  // namespace

Result<std::vector<SiteMember>> members_of(const server::Configuration& configuration, const backup::HeldState& held,
                                           const Result<storage::Identity>& identity, bool tls) {
  const std::vector<env::Address> secure = server::secure_addresses(configuration);
  if (tls && secure.empty()) return fail(ErrorKind::invalid_argument, "--tls-ca: the cell has no TLS port configured");
  if (!tls && configuration.tls.only) {
    return fail(ErrorKind::invalid_argument, "this cell accepts only TLS connections: give --tls-ca");
  }
  auto cell = replica::membership_of(*held.service);
  if (!cell) return std::unexpected(cell.error());
  consensus::Membership& membership = cell->membership;
  if (membership.version == 0) membership.members = server::replica_options(configuration, 0).consensus.members;
  cell->addresses.merge(server::addresses_of(configuration));

  std::set<ReplicaId> ids(membership.outgoing.begin(), membership.outgoing.end());
  for (const consensus::Member& member : membership.members) ids.insert(member.id);
  if (!ids.contains(held.replica)) {
    return fail(ErrorKind::invalid_argument,
                "this replica is not a member of its cell any more: run the command on a current member");
  }
  std::vector<SiteMember> members;
  for (const ReplicaId id : ids) {
    const consensus::Member* listed = membership.find(id);
    SiteMember& member = members.emplace_back();
    member.local = id == held.replica;
    member.number = member.local ? configuration.replica.id : state::number_of(id, cell->addresses[id]);
    member.voter = listed != nullptr && listed->voter;
    member.outgoing = std::ranges::binary_search(membership.outgoing, id);
    member.witness = membership.is_witness(id);
    set_addresses(cell->addresses[id], static_cast<uint16_t>(configuration.clients.port), &member);
    if (tls) member.client.port = secure.front().port;
    member.copies_log = consensus::copies_a_log(configuration.replica.options.engine);
    if (!member.local) continue;
    member.end = {.epoch = held.at.zxid.epoch().value, .index = held.at.index.value};
    member.committed = held.committed.value;
    member.identity = uid_text(cell_uid(held.at.cell, held.service->cell_secret()));
    if (!identity || !member.voter) continue;
    member.lost_disk = membership.version == 0 ? identity->founders.empty()
                                               : listed->disk != consensus::DiskId() && listed->disk != identity->disk;
  }
  std::ranges::sort(members, {}, &SiteMember::number);
  return members;
}

Result<> ask_members(const TlsContext& tls, Duration timeout, std::vector<SiteMember>* members) {
  auto world = os::World::create({});
  if (!world) return std::unexpected(world.error());
  CellNetwork network((*world)->env(), tls);
  size_t unanswered = members->size();
  for (SiteMember& member : *members) {
    client::ask_four_letter_word((*world)->loop(), network.get(), member.client, health::status_request(), timeout,
                                 [&, asked = &member](Result<std::string> answer) {
                                   // A server that hangs up is there, though it does not understand the question.
                                   if (!answer && answer.error().kind == ErrorKind::closed) answer = "";
                                   take_answer(answer, asked);
                                   if (--unanswered == 0) (*world)->stop();
                                 });
  }
  (*world)->run();
  return {};
}

}  // namespace conclave::cli
