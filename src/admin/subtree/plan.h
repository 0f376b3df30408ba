// What makes a tree like a file, and in which transactions. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "admin/subtree/nodes/file_nodes.h"
#include "base/result.h"
#include "client/subtree/nodes.h"
#include "client/zookeeper/types.h"

namespace conclave::cli {

using subtree::TreeNode;
using subtree::TreeNodes;

struct AclChange {
  std::string_view path;
  const client::Acl* acl = nullptr;
};

// A change that a transaction can hold, without what the file has of it.
struct ImportStep {
  enum class Kind : uint8_t { create, pass_numbers, set, remove };
  Kind kind = Kind::create;
  std::string_view path;
  const FileNode* node = nullptr;  // create, set: what it becomes
  int32_t version = 0;             // set, remove: that it has
  int64_t numbers = 0;             // pass_numbers: so many, which no node below it gets any more
};
using ImportSteps = std::vector<ImportStep>;

// Of nodes.
struct ImportCounts {
  size_t created = 0;
  size_t changed = 0;  // data, rights or the next number
  size_t removed = 0;
  size_t equal = 0;
  size_t ephemerals_kept = 0;  // that are not in the file
};

// Points into the nodes that it was made of.
struct ImportPlan {
  std::vector<std::string> above;  // nodes_above()
  std::vector<AclChange> acls;     // of nodes that are there; no transaction can hold them
  ImportSteps steps;               // parents are made before their children, and removed after them
  ImportCounts counts;
};

// Nodes above those of the file, by path: they are made, without data, if they are missing.
std::vector<std::string> nodes_above(const FileNodes& wanted);
// Those of the file with no node of the file above them.
std::vector<std::string> topmost_nodes(const FileNodes& wanted);

// `there`: those of the cell, compared with those of the file, of which at least those of the file and above it were
// read. `remove`: also what is there, at or below a topmost node of the file, and not in it; ephemeral nodes stay, as
// does the state of transactions, and what is above them. Error: what can not be made so, with the line of the file.
Result<ImportPlan> plan_import(const FileNodes& wanted, const TreeNodes& there, bool remove);

// As few transactions as fit in requests of so many bytes. Error: `limit`, one of them alone does not.
Result<std::vector<ImportSteps>> cut_in_transactions(const ImportSteps& steps, size_t request_bytes_max);

// What the cell is asked for. No client can say which number comes next: to pass over one, a node is made and removed.
std::vector<client::Operation> operations_of(const ImportSteps& transaction);
// The node of a step by the path of one of its operations.
std::string_view node_of(std::string_view operation_path);

}  // namespace conclave::cli
