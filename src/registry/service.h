// What members of a group tell about themselves beside that they live: their name, tags, and services, each a value of
// gossip/update.h. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"
#include "gossip/table.h"

namespace conclave::registry {

// Ordered from best to worst. A service with a warning still counts as passing.
enum class Status : uint8_t { passing, warning, critical };
enum class CheckKind : uint8_t { tcp, http, command, ttl };

// What other members know about one health check.
struct CheckState {
  CheckKind kind = CheckKind::ttl;
  std::string id = {};    // empty: see check_id()
  std::string name = {};  // may be empty
  std::string notes = {};
  Status status = Status::critical;
  friend bool operator==(const CheckState&, const CheckState&) = default;
};

// One instance of a service on one member.
struct Service {
  std::string name;
  std::string id = {};  // where the member has several; empty: of one
  uint16_t port = 0;    // 0: it has none
  std::vector<std::string> tags;
  bool passing = false;      // all of its checks do
  std::string reason;        // why not
  std::string address = {};  // an IP address or host name; empty: that of its member
  std::map<std::string, std::string> meta = {};
  std::vector<CheckState> checks = {};
  bool maintenance = false;  // If set, `passing` is false and `reason` is the operator's.
  // The name and ID as they were registered over HTTP, where they differ from `name` and key().
  std::string given_name = {};
  std::string given_id = {};

  // These identify the service in Consul's API. The ID is unique on its member.
  const std::string& api_name() const { return given_name.empty() ? name : given_name; }
  std::string api_id() const { return given_id.empty() ? key() : given_id; }
  // Returns the check's own ID, or else one that is derived from api_id() as in Consul.
  std::string check_id(size_t index) const;

  // Tells it from all others of its member: "web", "web/2".
  std::string key() const { return id.empty() ? name : name + "/" + id; }
  friend bool operator==(const Service&, const Service&) = default;
};

// Names of members and services are labels of DNS: small letters, digits, - and _.
inline constexpr size_t kServiceNameMax = 50;
inline constexpr size_t kServiceKeyMax = 56;  // of a service that has an id
inline constexpr size_t kMemberNameMax = 63;
// These two limit the tags of a member, and those tags of a service that agents up to 0.3.0 can read.
inline constexpr size_t kTagsMax = 8;
inline constexpr size_t kTagBytesMax = 30;  // letters, digits, and - _ . : / =
inline constexpr size_t kServiceTagsMax = 256;
inline constexpr size_t kTextBytesMax = 4096;  // of a service's tag, a metadata value, or a check's name or notes
inline constexpr size_t kIdBytesMax = 512;     // of a registered service or check, and of a metadata key
inline constexpr size_t kMetaMax = 64;
inline constexpr size_t kChecksMax = 32;
inline constexpr size_t kReasonBytesMax = 120;
inline constexpr size_t kServicesMax = 32;  // of a member

// Errors say what a name must be.
Result<> check_name(std::string_view name, size_t max);
Result<> check_tag(std::string_view tag);
// Checks the names, texts and limits of a service, whether it is defined here or was received from another member.
Result<> check_service(const Service& service);
// Whether an address that check_service() accepts is a host name rather than an IP address.
bool is_host_name(std::string_view address);

// As much of a text as may stand in a line of a table or in JSON, whoever said it.
std::string one_line(std::string_view text, size_t max);

// Names of values.
inline constexpr std::string_view kNameValue = "name";
// The member is in maintenance if this value is not empty. It holds the reason.
inline constexpr std::string_view kMaintenanceValue = "maintenance";
inline constexpr std::string_view kTagPrefix = "tag/";
std::string tag_name(std::string_view tag);
std::string value_name(std::string_view service_key);
// The key of a value that is a service; nothing: it is something else.
std::optional<std::string_view> service_of(std::string_view value_name);

// The part of a service that every release reads, as lines of key=value. Unknown keys are ignored, which lets details.h
// add more.
Bytes to_value(const Service& service);
Service from_value(std::string_view key, BytesView value);

// Of a member; its id, if it has not told its name.
std::string name_of(const gossip::Member& member);
// Those that it has not withdrawn, by name, without their details.
std::vector<Service> services_of(const gossip::Member& member);

}  // namespace conclave::registry
