// Nodes by path, as a cell has them and as a file wants them. Parents come before their children. Plain data.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>

#include "base/bytes.h"
#include "base/ids.h"
#include "client/subtree/shared.h"
#include "client/zookeeper/types.h"

namespace conclave::subtree {

struct FileNode {
  Bytes data;
  client::Acl acl = {client::AclEntry{}};
  bool container = false;   // of use when the node is made: no client is told of what kind a node is
  int64_t ttl_ms = 0;       // likewise; 0: it stays
  int64_t next_number = 0;  // that a numbered node made below it gets, at least; 0: as its children are made
  size_t line = 0;          // where it begins in the file; 0: in none
};
using FileNodes = std::map<std::string, FileNode, std::less<>>;

struct TreeNode {
  Shared<Bytes> data;
  Shared<client::Acl> acl;
  int64_t next_number = 0;  // that a numbered node made below it gets
  int32_t version = 0;
  Zxid created;
  int64_t created_ms = 0;
  Zxid written;
  Zxid children_changed;  // no child was deleted after this transaction
  bool ephemeral = false;
  bool is_marker = false;  // it stands for a spread directory, whose children are elsewhere
  bool hidden = false;     // we may not read it
  bool same_data = false;  // as in ReadOrder::compared
  bool same_acl = false;   // likewise
};
using TreeNodes = std::map<std::string, TreeNode, std::less<>>;

// Whether the node exists and outlives the programs that use it. An ephemeral directory of the lock service does as
// long as there is a permanent node below it.
bool is_lasting(const TreeNodes& nodes, std::string_view path);

}  // namespace conclave::subtree
