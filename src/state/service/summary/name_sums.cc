#include "state/service/summary/name_sums.h"

#include <algorithm>
#include <fmt/format.h>
#include <vector>

#include "base/checksum.h"
#include "state/tree/node_digest.h"
#include "state/tree/path.h"

namespace conclave::state {

NameSums::Name NameSums::name_of_node(std::string_view path) const {
  return {xxh3_64(path == kRootPath ? "" : parent_path(path), seed_), xxh3_64(path, seed_ + 1) / 2};
}

NameSums::Name NameSums::name_of_parent(std::string_view path) const {
  return {xxh3_64(path, seed_), kParent};
}

NameSums::Name NameSums::name_of_key(BytesView key) const {
  return {xxh3_64(key, seed_ + 2), xxh3_64(key, seed_ + 3) / 2};
}

void NameSums::mark_node(std::string_view path, bool is_change) {
  const Name name = name_of_node(path);
  if (path != kRootPath) mark({name.first, kParent});
  if (is_change) mark(name);
}

void NameSums::mark(const Name& name) {
  if (!is_in_round(name) || !known_.try_emplace(name).second || known_.size() <= names_max_) return;
  std::vector<Name> names;
  names.reserve(known_.size());
  for (const auto& [one, known] : known_) names.push_back(one);
  const auto cut = names.begin() + (std::ssize(names) - 1) * 3 / 4;
  std::ranges::nth_element(names, cut);
  last_ = *cut;
  absl::erase_if(known_, [this](const auto& one) { return one.first > last_; });
}

NameSums::Known* NameSums::find(const Name& name) {
  const auto found = is_in_round(name) ? known_.find(name) : known_.end();
  return found == known_.end() ? nullptr : &found->second;
}

void NameSums::count_child(const Name& name, int64_t difference) {
  totals_.nodes += static_cast<uint64_t>(difference);
  if (Known* const parent = find({name.first, kParent})) {
    parent->children += difference;
  } else if (name.first == last_.first) {
    children_left_ += difference;
  }
}

Result<> NameSums::add_node(std::string_view path, const snapshot::NodeFields& fields, uint64_t acl_hash,
                            bool is_change) {
  const Name name = name_of_node(path);
  if (const Known* const parent = find({name.first, kParent}); parent != nullptr && !parent->exists) {
    return fail(ErrorKind::corrupt, fmt::format("node {} comes before its parent in the snapshot", path));
  }
  if (Known* const as_parent = find(name_of_parent(path))) {
    *as_parent = {true, path_hash(path), fields.pzxid, fields.creates, as_parent->children};
  }
  if (!is_in_round(name)) return {};
  Node* const node = scratch_.root();
  scratch_.set_data(node, fields.data, fields.has_null_data());
  fields.copy_to(node);
  const uint64_t hash = path_hash(path);
  const uint64_t digest = own_digest(*node, hash, acl_hash) + children_digest(fields.pzxid, fields.creates, 0, hash);
  Known* const known = find(name);
  const Known before = known == nullptr ? Known() : std::exchange(*known, {.exists = true, .digest = digest});
  if (before.exists && !is_change) return fail(ErrorKind::corrupt, fmt::format("node {} appears twice", path));
  totals_.of_nodes += digest - before.digest;
  if (!before.exists) count_child(name, 1);
  return {};
}

Result<> NameSums::erase_node(std::string_view path) {
  if (Known* const as_parent = find(name_of_parent(path))) as_parent->exists = false;
  const Name name = name_of_node(path);
  Known* const known = find(name);
  if (known == nullptr) return {};
  if (!known->exists) return fail(ErrorKind::corrupt, fmt::format("node {} cannot be erased: it is missing", path));
  totals_.of_nodes -= std::exchange(*known, {}).digest;
  count_child(name, -1);
  return {};
}

void NameSums::add_version(const keys::Entry& version, uint64_t digest, bool is_change) {
  const Name name = name_of_key(version.key);
  if (!is_in_round(name)) return;
  const Known now = version.version == 0 ? Known() : Known{.exists = true, .digest = digest};
  Known* const known = find(name);
  const Known before = known == nullptr ? Known() : std::exchange(*known, now);
  totals_.keys += static_cast<uint64_t>(now.exists) - static_cast<uint64_t>(before.exists);
  totals_.of_live_keys += now.digest - before.digest;
  if (is_change) totals_.of_history += keys::history_digest(digest, before.digest);
}

Result<bool> NameSums::end_round() {
  if (Known* const parent = find({first_.first, kParent})) parent->children += std::exchange(children_before_, 0);
  children_before_ += std::exchange(children_left_, 0);
  for (const auto& [name, parent] : known_) {
    if (parent.children == 0) continue;
    if (!parent.exists) return fail(ErrorKind::corrupt, "a node with children was erased");
    const auto digest_with = [&parent](int64_t children) {
      return children_digest(parent.pzxid, parent.creates, static_cast<uint64_t>(children), parent.digest);
    };
    totals_.of_nodes += digest_with(parent.children) - digest_with(0);
  }
  known_.clear();
  const Name end{UINT64_MAX, kParent};
  if (last_ == end) return false;
  if (last_.first == name_of_node(kRootPath).first) children_before_ = 0;  // The root has no parent.
  first_ = last_.second == kParent ? Name{last_.first + 1, 0} : Name{last_.first, last_.second + 1};
  last_ = end;
  return true;
}

}  // namespace conclave::state
