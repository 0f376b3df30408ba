#include "client/blocking/group/group.h"

#include "client/blocking/group/attendance.h"
#include "env/address.h"
#include "group/record.h"

namespace conclave::group {
namespace {

std::unexpected<CallError> bad(std::string message) {
  return std::unexpected(CallError{.code = CallCode::bad_argument, .message = std::move(message)});
}

}  // namespace

std::string_view to_string(CallCode code) {
  switch (code) {
    case CallCode::out:
      return "out";
    case CallCode::deadline_exceeded:
      return "deadline_exceeded";
    case CallCode::cancelled:
      return "cancelled";
    case CallCode::would_deadlock:
      return "would_deadlock";
    case CallCode::left:
      return "left";
    case CallCode::bad_argument:
      return "bad_argument";
    case CallCode::refused:
      return "refused";
  }
  return "unknown";
}

Outcome<std::unique_ptr<Group>> Group::join(const blocking::Client& client, std::string_view name, Service& service,
                                            Options options, const blocking::CallOptions& call) {
  const std::string path = path_of(name);
  if (!is_record(path)) return bad("a group name must have the form /groups/NAME or NAME: '" + path + "'");
  const auto address = env::parse_address(options.address);
  if (!address) return bad("the group member's address has to be HOST:PORT: '" + options.address + "'");
  if (!options.multicast.empty() && !env::parse_address(options.multicast)) {
    return bad("the multicast address has to be HOST:PORT: '" + options.multicast + "'");
  }
  if (options.name.size() > kNameMax || options.address.size() > kNameMax)
    return bad("the group member's name or address is too long");

  auto attendance = std::make_shared<Attendance>(client.core(), std::move(options));
  std::unique_ptr<Group> group(new Group(attendance));
  if (auto begun = attendance->begin(path, *address, service); !begun) {
    attendance->end();
    return std::unexpected(begun.error());
  }
  if (auto joined = attendance->wait_until_joined(call); !joined) return std::unexpected(joined.error());
  return group;
}

Group::~Group() {
  (void)leave({.timeout = kLeavePatience});
  attendance_->end();
}

Outcome<uint64_t> Group::multicast(BytesView content, Sending sending, const blocking::CallOptions& call) {
  return attendance_->send(Kind::message, content, sending.order, true, call);
}

Outcome<uint64_t> Group::send(BytesView content, Sending sending, const blocking::CallOptions& call) {
  return attendance_->send(Kind::message, content, sending.order, false, call);
}

Outcome<void> Group::barrier(const blocking::CallOptions& call) {
  const auto sent = attendance_->send(Kind::barrier, {}, Order::safe, true, call);
  if (!sent) return std::unexpected(sent.error());
  return {};
}

Outcome<void> Group::leave(const blocking::CallOptions& call) {
  return attendance_->leave(call);
}

std::string Group::address() const {
  return attendance_->address();
}

}  // namespace conclave::group
