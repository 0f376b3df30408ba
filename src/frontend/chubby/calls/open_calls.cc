#include "frontend/chubby/calls/open_calls.h"

#include <fmt/format.h>
#include <optional>
#include <string_view>
#include <utility>

#include "frontend/chubby/memory_limits.h"
#include "frontend/chubby/translate.h"
#include "state/tree/path.h"

namespace conclave::frontend::chubby {
namespace {

constexpr uint32_t kModes = wire::MODE_READ | wire::MODE_WRITE | wire::MODE_CHANGE_ACL;
constexpr uint32_t kEvents =
    wire::EVENT_CONTENT_CHANGED | wire::EVENT_CHILD_CHANGED | wire::EVENT_LOCK_ACQUIRED | wire::EVENT_LOCK_CONFLICT;

// What is wrong with it, if anything.
std::string_view fault_of(const wire::Open& open) {
  if (open.handle() == 0) return "the handle number must not be 0";
  if (open.path().size() > wire::kPathBytesMax) return "the path is longer than 65536 bytes";
  if (!state::valid_path(open.path())) return "malformed name";
  if (open.mode() == 0 || (open.mode() & ~kModes) != 0) return "unknown mode";
  if ((open.events() & ~kEvents) != 0) return "unknown events";
  if (open.lock_delay_ms() > wire::kLockDelayMsMax) return "the lock-delay must not exceed one minute";
  if (open.directory() && !open.contents().empty()) return "cannot create a directory with file contents";
  if (!wire::Open::Creation_IsValid(open.creation())) return "unknown creation mode";
  return {};
}

state::NodeKind kind_of(const wire::Open& open) {
  if (open.directory()) return open.ephemeral() ? state::NodeKind::open_directory : state::NodeKind::directory;
  return open.ephemeral() ? state::NodeKind::open_file : state::NodeKind::file;
}

uint8_t permissions_for(uint32_t mode) {
  const auto needs = [mode](wire::Mode one, uint32_t permission) { return (mode & one) != 0 ? permission : 0; };
  return static_cast<uint8_t>(needs(wire::MODE_READ, state::kRead) | needs(wire::MODE_WRITE, state::kWrite) |
                              needs(wire::MODE_CHANGE_ACL, state::kAdmin));
}

}  // namespace

void OpenCalls::open(const AskedPtr& asked) {
  const wire::Open& open = asked->call.open();
  if (const std::string_view fault = fault_of(open); !fault.empty()) {
    return replies_.answer(*asked, wire::BAD_ARGUMENT, std::string(fault));
  }
  if (open.contents().size() > wire::kFileBytesMax) return replies_.answer(*asked, wire::TOO_LARGE);
  if (const Handle* const before = handles_.find(asked->session, open.handle())) {
    // Sent again: the first answer was lost.
    if (before->path != open.path() || before->mode != open.mode()) {
      return replies_.answer(*asked, wire::BAD_ARGUMENT, "the handle number is already in use");
    }
  } else if (const size_t count = handles_.count(asked->session); count >= settings_.limits.handles_max) {
    return replies_.answer(
        *asked, wire::BAD_ARGUMENT,
        fmt::format("the session has {} handles open, which is the limit (chubby.handles_per_session_max)",
                    settings_.limits.handles_max));
  } else if (!has_room_for_handle(executor_.memory(), count) && requests_.done_before(*asked) == nullptr) {
    return replies_.answer(*asked, wire::BAD_ARGUMENT, no_room_for_handles(count));
  }
  if (requests_.done_before(*asked) == nullptr && refuses_for_tenant(*asked)) return;
  if (open.creation() == wire::Open::NEVER) {
    return requests_.confirm(asked, [this, asked] { open_existing(asked); });
  }
  // Tried without a look at what is there: it takes its turn among the changes of its session.
  create(asked);
}

// Asked twice: before a node is made, and when the handle is.
bool OpenCalls::refuses_for_tenant(const Asked& asked) {
  const wire::Open& open = asked.call.open();
  tenants::Tenant* const tenant = tenant_of(asked.session, open.path());
  if (tenant == nullptr || tenant->has_room_for_watch() || handles_.find(asked.session, open.handle()) != nullptr) {
    return false;
  }
  ++tenant->usage.refused;
  replies_.answer(asked, wire::BAD_ARGUMENT,
                  fmt::format("the tenant {} has reached its limit of {} watches and handles", tenant->definition.name,
                              tenant->definition.limits.watches));
  return true;
}

// The name was given below a handle, whose directory has gone, or is another one by now (CH-31).
bool OpenCalls::parent_is_gone(const wire::Open& open) const {
  if (open.parent_instance() == 0) return false;
  const auto parent = state().get(state::parent_path(open.path()), state::super_identities());
  return !parent || parent->stat.czxid != Zxid(open.parent_instance());
}

// Goes on when it is settled whether the node is still there.
bool OpenCalls::waits_for_reaping(const AskedPtr& asked, const state::NodeView& node, Step again) {
  const std::string& path = asked->call.open().path();
  if (!state::lives_while_open(node.kind) || !reaper_.is_reaping(path)) return false;
  reaper_.after(path,
                [this, asked, again] { requests_.confirm(asked, [this, asked, again] { (this->*again)(asked); }); });
  return true;
}

void OpenCalls::open_existing(const AskedPtr& asked) {
  const wire::Open& open = asked->call.open();
  if (parent_is_gone(open)) return replies_.answer(*asked, wire::HANDLE_INVALID);
  const auto node = state().get(open.path(), state::super_identities());
  if (!node) {
    wire::Reply reply;
    reply.set_code(wire::NO_NODE);
    reply.set_cacheable(proxies_.let_cache(*asked, open.path(), std::nullopt));
    return replies_.answer(*asked, std::move(reply));
  }
  if (waits_for_reaping(asked, *node, &OpenCalls::open_existing)) return;
  opened(*asked, node->stat.czxid, /*created=*/false);
}

void OpenCalls::create(const AskedPtr& asked) {
  const wire::Open& open = asked->call.open();
  state::CreateRequest create{.path = open.path(), .data = open.contents()};
  create.kind = kind_of(open);
  create.creator_needs = permissions_for(open.mode());
  if (open.has_acl()) {
    create.acl = to_acl(open.acl());
  } else {
    create.inherit_acl = true;
  }
  std::optional<state::Guard> guard;
  if (open.parent_instance() != 0) {
    guard = state::Guard{.path = std::string(state::parent_path(open.path())),
                         .instance = Zxid(open.parent_instance()),
                         .content = Zxid()};
  }
  requests_.propose(asked, std::move(create), std::move(guard), [this, asked](const state::Outcome& outcome) {
    if (outcome.code == state::Code::ok) return opened(*asked, outcome.ops.front().stat.czxid, /*created=*/true);
    open_instead(asked, outcome.code);
  });
}

// What is there can be opened, whatever keeps the client from making it.
void OpenCalls::open_instead(const AskedPtr& asked, state::Code refused) {
  const wire::Open& open = asked->call.open();
  const wire::Code code = to_wire(refused);
  if (open.creation() == wire::Open::MUST || code == wire::HANDLE_INVALID || code == wire::UNAVAILABLE) {
    return replies_.answer(*asked, refused);
  }
  const auto node = state().get(open.path(), state::super_identities());
  const bool has_gone = !node && refused == state::Code::node_exists;  // since it was in the way
  if (has_gone && sessions_.contains(asked->session)) return create(asked);
  if (!node) return replies_.answer(*asked, refused);
  if (parent_is_gone(open)) return replies_.answer(*asked, wire::HANDLE_INVALID);
  if (waits_for_reaping(asked, *node, &OpenCalls::create)) return;
  opened(*asked, node->stat.czxid, /*created=*/false);
}

void OpenCalls::opened(const Asked& asked, Zxid instance, bool created) {
  const wire::Open& open = asked.call.open();
  const auto node = state().get(open.path(), state::super_identities());
  const auto acl = state().acl(open.path(), state::super_identities());
  if (!node || !acl || node->stat.czxid != instance) return replies_.answer(asked, wire::HANDLE_INVALID);
  const Handle handle{.number = open.handle(),
                      .path = open.path(),
                      .instance = instance,
                      .mode = open.mode(),
                      .events = open.events(),
                      .lock_delay_ms = open.lock_delay_ms(),
                      .epoch = epoch_,
                      .counted = state::lives_while_open(node->kind),
                      .tenant = tenant_of(asked.session, open.path())};
  // A refusal must leave no node behind, so creations that were in flight together can exceed the limit.
  if ((!created || handle.counted) && refuses_for_tenant(asked)) {
    if (handle.counted) reaper_.review(handle.path, instance);
    return;
  }
  if (const wire::Code refused = add(asked.session, handle, created ? nullptr : &*acl); refused != wire::OK) {
    if (handle.counted) reaper_.review(handle.path, instance);  // made, and nobody has it open
    return replies_.answer(asked, refused);
  }
  wire::Reply reply;
  wire::Opened& opened = *reply.mutable_opened();
  *opened.mutable_handle() = to_wire(handle, asked.session, state().cell_secret());
  opened.set_created(created);
  // A creator takes the generation for that of its own contents, and may use it in a compare-and-swap.
  state::NodeView shown = *node;
  const bool is_overwritten = created && node->stat.mzxid != instance;
  if (is_overwritten) {
    shown.data = open.contents();
    shown.stat.mzxid = instance;
    shown.stat.mtime_ms = shown.stat.ctime_ms;
  }
  *opened.mutable_stat() = to_wire(shown, state().lock(open.path()), *acl);
  reply.set_cacheable(!is_overwritten && (open.mode() & wire::MODE_READ) != 0 && !locks_.may_contend(handle) &&
                      proxies_.let_cache(asked, open.path(), node->kind));
  replies_.answer(asked, std::move(reply));
}

// CH-52: access is checked on Open. The calls check again, since lists may change while the handle is open. A creator
// was checked with its request, and a refusal here would leave the node behind.
wire::Code OpenCalls::add(SessionId id, const Handle& handle, const state::Acl* acl) {
  const auto session = sessions_.find(id);
  if (session == sessions_.end()) return wire::NOT_OPEN;  // it has ended, and nobody is answered
  const auto lacks = [&](wire::Mode mode, uint32_t right) {
    return acl != nullptr && handle.may(mode) && !state().permitted(*acl, right, session->second.identities);
  };
  if (lacks(wire::MODE_READ, state::kRead) || lacks(wire::MODE_WRITE, state::kWrite) ||
      lacks(wire::MODE_CHANGE_ACL, state::kAdmin)) {
    return wire::PERMISSION_DENIED;
  }
  const Handle* const before = handles_.find(id, handle.number);
  if (before == nullptr) {
    handles_.add(id, handle);
    return wire::OK;
  }
  // Sent again: the first answer was lost.
  if (before->path != handle.path || before->mode != handle.mode) return wire::BAD_ARGUMENT;
  return before->instance == handle.instance ? wire::OK : wire::HANDLE_INVALID;
}

}  // namespace conclave::frontend::chubby
