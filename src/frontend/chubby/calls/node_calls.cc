#include "frontend/chubby/calls/node_calls.h"

#include <ranges>
#include <utility>

#include "frontend/chubby/translate.h"
#include "state/tree/path.h"

namespace conclave::frontend::chubby {
namespace {

state::Guard guard_of(const Handle& handle) {
  return {.path = handle.path, .instance = handle.instance, .content = Zxid()};
}

}  // namespace

std::optional<wire::Stat> NodeCalls::stat_of(std::string_view path) const {
  const auto node = state().get(path, state::super_identities());
  const auto acl = state().acl(path, state::super_identities());
  if (!node || !acl) return std::nullopt;
  return to_wire(*node, state().lock(path), *acl);
}

// --- reads

void NodeCalls::get_contents(const AskedPtr& asked) {
  read(asked, asked->call.get_contents().handle(), &NodeCalls::answer_contents);
}

void NodeCalls::get_stat(const AskedPtr& asked) {
  read(asked, asked->call.get_stat().handle(), &NodeCalls::answer_stat);
}

void NodeCalls::read_directory(const AskedPtr& asked) {
  read(asked, asked->call.read_directory().handle(), &NodeCalls::answer_directory);
}

void NodeCalls::read(const AskedPtr& asked, uint64_t number, Answer answer) {
  // As it is now: a Close that comes behind this call does not take it away.
  std::optional<Handle> before;
  if (const Handle* const now = handles_.find(asked->session, number)) before = *now;
  requests_.confirm(asked, [this, asked, number, answer, before = std::move(before)] {
    const Handle* handle = nullptr;
    if (before && before->may(wire::MODE_READ) && handles_.find(asked->session, number) == nullptr) {
      handle = &*before;
    } else {
      const auto open = handles_.find_for(asked->session, number, wire::MODE_READ);
      if (!open) return replies_.answer(*asked, open.error());
      handle = *open;
    }
    const auto node = state().get(handle->path, sessions_.at(asked->session).identities);
    if (!node && node.error() == state::Code::no_auth) return replies_.answer(*asked, wire::PERMISSION_DENIED);
    if (!node || node->stat.czxid != handle->instance) return replies_.answer(*asked, wire::HANDLE_INVALID);
    (this->*answer)(asked, *handle, *node);
  });
}

void NodeCalls::answer_contents(const AskedPtr& asked, const Handle& handle, const state::NodeView& node) {
  if (!is_file(node.kind)) return replies_.answer(*asked, wire::NOT_A_FILE);
  if (replies_.is_put_off(asked->session, asked->call.number(), node.data.size())) return;
  wire::Reply reply;
  reply.mutable_contents()->set_contents(std::string(node.data));
  *reply.mutable_contents()->mutable_stat() = *stat_of(handle.path);
  reply.set_cacheable(!locks_.may_contend(handle) && proxies_.let_cache(*asked, handle.path, node.kind));
  replies_.answer(*asked, std::move(reply));
}

void NodeCalls::answer_stat(const AskedPtr& asked, const Handle& handle, const state::NodeView& node) {
  wire::Reply reply;
  *reply.mutable_stat() = *stat_of(handle.path);
  reply.set_cacheable(!locks_.may_contend(handle) && proxies_.let_cache(*asked, handle.path, node.kind));
  replies_.answer(*asked, std::move(reply));
}

void NodeCalls::answer_directory(const AskedPtr& asked, const Handle& handle, const state::NodeView& node) {
  if (!is_directory(node.kind)) return replies_.answer(*asked, wire::NOT_A_DIRECTORY);
  // The names are those that exist when the first part is made, except for those that are deleted before their part.
  listings_.answer(*asked, [this, path = handle.path, instance = handle.instance, began = Zxid(), last = std::string()](
                               wire::Reply& part, Budget& budget) mutable {
    wire::Directory& directory = *part.mutable_directory();
    const auto still = state().get(path, state::super_identities());
    if (!still || still->stat.czxid != instance) return true;
    if (last.empty()) began = state().last_zxid();
    const std::string prefix = path == state::kRootPath ? path : path + '/';
    const std::vector<std::string_view> names = state().children_after(path, last, Listing::kEntriesOfPart + 1);
    for (const std::string_view name : names | std::views::take(Listing::kEntriesOfPart)) {
      last = name;
      budget.spend(2 * cost::kUpdate);
      std::optional<wire::Stat> stat = stat_of(prefix + last);
      if (!stat || Zxid(stat->instance()) > began) continue;
      wire::Directory::Entry& entry = *directory.add_entries();
      entry.set_name(last);
      *entry.mutable_stat() = *std::move(stat);
    }
    return names.size() <= Listing::kEntriesOfPart;
  });
}

// --- changes

void NodeCalls::set_contents(const AskedPtr& asked) {
  const wire::SetContents& set = asked->call.set_contents();
  if (const state::Outcome* const before = requests_.done_before(*asked)) {
    const Handle* const handle = handles_.find(asked->session, set.handle());
    return contents_set(*asked, *before, handle == nullptr ? std::string() : handle->path);
  }
  if (set.contents().size() > wire::kFileBytesMax) return replies_.answer(*asked, wire::TOO_LARGE);
  const auto handle = handles_.find_for(asked->session, set.handle(), wire::MODE_WRITE);
  if (!handle) return replies_.answer(*asked, handle.error());
  const std::string& path = (*handle)->path;
  const auto node = state().get(path, state::super_identities());
  if (node && !is_file(node->kind)) return replies_.answer(*asked, wire::NOT_A_FILE);
  state::Guard guard = guard_of(**handle);
  guard.content = Zxid(set.generation());
  requests_.propose(asked, state::SetDataRequest{.path = path, .data = set.contents()}, std::move(guard),
                    [this, asked, path](const state::Outcome& outcome) {
                      if (outcome.code != state::Code::ok) return replies_.answer(*asked, outcome.code);
                      contents_set(*asked, outcome, path);
                    });
}

// The stat is as it was after this change; another one may have come since, and the node be gone.
void NodeCalls::contents_set(const Asked& asked, const state::Outcome& outcome, const std::string& path) {
  state::NodeView changed{
      .data = asked.call.set_contents().contents(), .stat = outcome.ops.front().stat, .kind = state::NodeKind::file};
  const auto now = state().get(path, state::super_identities());
  const bool is_there = now && !path.empty() && now->stat.czxid == changed.stat.czxid;
  if (is_there) changed.kind = now->kind;
  wire::Reply reply;
  *reply.mutable_stat() = to_wire(changed, is_there ? state().lock(path) : nullptr,
                                  is_there ? *state().acl(path, state::super_identities()) : state::Acl());
  replies_.answer(asked, std::move(reply));
}

void NodeCalls::set_acl(const AskedPtr& asked) {
  const wire::SetAcl& set = asked->call.set_acl();
  if (requests_.done_before(*asked) != nullptr) return acl_set(*asked);
  const auto handle = handles_.find_for(asked->session, set.handle(), wire::MODE_CHANGE_ACL);
  if (!handle) return replies_.answer(*asked, handle.error());
  // The state's are of 32 bits, with one that stands for all.
  if (set.conditional() && set.generation() > INT32_MAX) return replies_.answer(*asked, wire::GENERATION_MISMATCH);
  const int32_t version = set.conditional() ? static_cast<int32_t>(set.generation()) : state::kAnyVersion;
  requests_.propose(asked, state::SetAclRequest{.path = (*handle)->path, .acl = to_acl(set.acl()), .version = version},
                    guard_of(**handle), [this, asked](const state::Outcome& outcome) {
                      if (outcome.code != state::Code::ok) return replies_.answer(*asked, outcome.code);
                      acl_set(*asked);
                    });
}

void NodeCalls::acl_set(const Asked& asked) {
  const Handle* const handle = handles_.find(asked.session, asked.call.set_acl().handle());
  wire::Reply reply;
  if (handle != nullptr && handle->valid) {
    if (auto stat = stat_of(handle->path)) *reply.mutable_stat() = *std::move(stat);
  }
  replies_.answer(asked, std::move(reply));
}

void NodeCalls::remove(const AskedPtr& asked) {
  if (requests_.done_before(*asked) != nullptr) return replies_.answer(*asked, wire::OK);
  const auto handle = handles_.find_for(asked->session, asked->call.delete_().handle(), wire::MODE_WRITE);
  if (!handle) return replies_.answer(*asked, handle.error());
  requests_.propose(asked, state::DeleteRequest{.path = (*handle)->path}, guard_of(**handle),
                    [this, asked](const state::Outcome& outcome) { replies_.answer(*asked, outcome.code); });
}

}  // namespace conclave::frontend::chubby
