// What transactions over several databases are called, at databases and in the tree of a cell. A prepared branch has
// the names of the cell and of the transaction in its own, so that recovery knows which cell to ask, and leaves alone
// what others have prepared. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace conclave::commit {

// --- files of the cell. Released cells and programs have them, so these names stay

// Records (record.h), each called as its transaction. Programs may keep theirs in another directory.
inline constexpr char kDirectory[] = "/txn";
// Beside the records: holds the name by which databases know the cell.
inline constexpr char kCellFile[] = "cell";
// What a cell has promised: a node for each branch (docs/internals/protocols/transactions.md, "Files of a cell").
inline constexpr std::string_view kHeldDirectory = "/txn/held";
// Beside the records: a file that recovery makes to see how far the cell has got.
std::string mark_name(std::string_view digits);
bool is_mark(std::string_view path);

// --- names

// Both are lower-case hexadecimal digits, drawn at random: the cell's once, when its first transaction begins.
inline constexpr size_t kCellDigits = 12;
inline constexpr size_t kTransactionDigits = 24;
// As many as kParticipantsMax (machine.h). So each name fits MariaDB's 64 bytes for locks and for parts of an XID, and
// PostgreSQL's 199 (docs of PREPARE TRANSACTION).
inline constexpr uint32_t kBranchesMax = 63;

bool is_cell_name(std::string_view text);
bool is_transaction_name(std::string_view text);

// The part of a transaction that one database does.
struct Branch {
  std::string cell;
  std::string transaction;
  uint32_t number = 0;  // from 1
  friend bool operator==(const Branch&, const Branch&) = default;
};

// "conclave-CELL-TRANSACTION", the same for all branches, and with "-NUMBER" behind it the branch's own.
std::string common_name(const Branch& branch);
std::string name_of(const Branch& branch);
// Nothing: somebody else's.
std::optional<Branch> parse_branch(std::string_view name);

}  // namespace conclave::commit
