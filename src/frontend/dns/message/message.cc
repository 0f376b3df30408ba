#include "frontend/dns/message/message.h"

#include <fmt/format.h>
#include <ldns/ldns.h>
#include <memory>

namespace conclave::frontend::dns {
namespace {

// A query needs no more than these. Each bounds the work that a hostile one makes in ldns, whose names may point at
// each other.
constexpr size_t kQueryBytesMax = 4'096;
constexpr uint16_t kAdditionalMax = 4;

struct FreePacket {
  void operator()(ldns_pkt* packet) const { ldns_pkt_free(packet); }
};
struct FreeRdf {
  void operator()(ldns_rdf* rdf) const { ldns_rdf_deep_free(rdf); }
};
using Packet = std::unique_ptr<ldns_pkt, FreePacket>;

uint16_t u16_at(BytesView bytes, size_t at) {
  return static_cast<uint16_t>(static_cast<uint8_t>(bytes[at]) << 8 | static_cast<uint8_t>(bytes[at + 1]));
}

const uint8_t* raw(BytesView bytes) {
  return reinterpret_cast<const uint8_t*>(bytes.data());
}

}  // namespace

std::string to_string(Type type) {
  switch (type) {
    case Type::a:
      return "A";
    case Type::ns:
      return "NS";
    case Type::cname:
      return "CNAME";
    case Type::soa:
      return "SOA";
    case Type::hinfo:
      return "HINFO";
    case Type::txt:
      return "TXT";
    case Type::aaaa:
      return "AAAA";
    case Type::srv:
      return "SRV";
    case Type::opt:
      break;
    case Type::any:
      return "ANY";
  }
  return fmt::format("TYPE{}", static_cast<uint16_t>(type));
}

BytesView target_of(Type type, const Rdata& rdata) {
  if (type == Type::srv) return BytesView(rdata).substr(kSrvNumbersBytes);
  return type == Type::ns ? BytesView(rdata) : BytesView();
}

void append_u16(uint16_t value, Bytes* out) {
  *out += static_cast<char>(value >> 8);
  *out += static_cast<char>(value & 0xFF);
}

void append_u32(uint32_t value, Bytes* out) {
  append_u16(static_cast<uint16_t>(value >> 16), out);
  append_u16(static_cast<uint16_t>(value & 0xFFFF), out);
}

std::variant<Query, Refused, Dropped> read_query(BytesView message) {
  if (message.size() < kHeaderBytes) return Dropped();
  const uint16_t flags = u16_at(message, 2);
  if ((flags & 0x8000) != 0) return Dropped();  // an answer: two servers must not talk for ever
  Query query{.id = u16_at(message, 0),
              .opcode = static_cast<uint8_t>(flags >> 11 & 0xF),
              .recursion_desired = (flags & 0x0100) != 0,
              .checking_disabled = (flags & 0x0010) != 0};
  const auto refuse = [&](Rcode why) { return Refused{.query = std::move(query), .rcode = why}; };
  if (query.opcode != LDNS_PACKET_QUERY) return refuse(Rcode::not_implemented);
  const uint16_t questions = u16_at(message, 4);
  const uint16_t answers = u16_at(message, 6), authorities = u16_at(message, 8);
  const uint16_t additional = u16_at(message, 10);
  // One question (RFC 9619), and nothing but EDNS, a signature and the like beside it.
  if (questions != 1 || answers != 0 || authorities > 1 || additional > kAdditionalMax ||
      message.size() > kQueryBytesMax) {
    return refuse(Rcode::format_error);
  }
  std::optional<Name> name = Name::read(message, kHeaderBytes);
  if (!name || kHeaderBytes + name->wire().size() + 4 > message.size()) return refuse(Rcode::format_error);

  ldns_pkt* read = nullptr;
  if (ldns_wire2pkt(&read, raw(message), message.size()) != LDNS_STATUS_OK) return refuse(Rcode::format_error);
  const Packet packet(read);
  const size_t options = additional - ldns_rr_list_rr_count(ldns_pkt_additional(read)) - (ldns_pkt_tsig(read) ? 1 : 0);
  if (options > 1) return refuse(Rcode::format_error);  // RFC 6891 6.1.1
  const size_t end = kHeaderBytes + name->wire().size();
  const uint16_t type = u16_at(message, end);
  if (static_cast<Type>(type) == Type::opt || type == 0) return refuse(Rcode::format_error);
  if (authorities != 0 && type != LDNS_RR_TYPE_IXFR) return refuse(Rcode::format_error);  // RFC 1995 sends an SOA.
  query.question =
      Question{.name = std::move(*name), .type = static_cast<Type>(type), .klass = u16_at(message, end + 2)};
  if (options == 0) return query;
  query.udp_size = ldns_pkt_edns_udp_size(read);
  query.dnssec_ok = ldns_pkt_edns_do(read);
  if (ldns_pkt_edns_version(read) != 0) return refuse(Rcode::bad_version);
  return query;
}

namespace {
std::optional<Rdata> parse_address(const std::string& text, ldns_status (*parse)(ldns_rdf** out, const char* text)) {
  ldns_rdf* out = nullptr;
  const ldns_status status = parse(&out, text.c_str());
  const std::unique_ptr<ldns_rdf, FreeRdf> rdf(out);
  if (status != LDNS_STATUS_OK || text.contains('\0')) return std::nullopt;
  return Rdata(reinterpret_cast<const char*>(ldns_rdf_data(out)), ldns_rdf_size(out));
}
}  // namespace

std::optional<Rdata> parse_ipv4(const std::string& text) {
  return parse_address(text, ldns_str2rdf_a);
}

std::optional<Rdata> parse_ipv6(const std::string& text) {
  return parse_address(text, ldns_str2rdf_aaaa);
}

}  // namespace conclave::frontend::dns
