// The one name space of several cells: finds the cell and the node behind a name, and carries out what concerns all
// parts of a spread directory (layout.h). It belongs to one session in each cell. Loop thread only.
//
// Nothing is assumed about a name. An open is tried in the cell that the name says, and only when it fails, or finds a
// file of a marker's length, are markers read. Directories that were found spread are remembered as hints: their
// markers are read again at each open, from the client's cache, which is never stale.
//
// Completions may be called from inside a call.
#pragma once

#include <functional>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "client/chubby/cells/layout.h"
#include "client/chubby/cells/line.h"
#include "client/chubby/lock_service.h"

namespace conclave::chubby {

// A node as one cell has it.
struct Place {
  size_t cell = 0;  // its position in the list; 0 is the home cell
  std::string path;
  friend auto operator<=>(const Place&, const Place&) = default;
};

struct SpreadDirectory {
  Place marker;
  Layout layout;
};

// An open node.
struct SpreadNode {
  Place named;        // as the program named it
  std::string token;  // its name in sequencers
  size_t cell = 0;    // that has `opened`
  Opened opened;
  bool in_part = false;                                 // it is below a spread directory
  std::optional<SpreadDirectory> spread = {};           // it is one, and `opened` is its marker
  std::vector<std::pair<size_t, HandleId>> parts = {};  // of that, by cell: open for the events of children
  mutable uint64_t acquisitions = 0;                    // that were started
};

class NameSpace {
 public:
  struct Cell {
    std::string name;
    LockService* service = nullptr;
  };
  explicit NameSpace(std::vector<Cell> cells) : cells_(std::move(cells)) {}

  LockService& at(size_t cell) const { return *cells_[cell].service; }
  const std::string& name_of(size_t cell) const { return cells_[cell].name; }
  // Errors: bad_argument, wrong_cell.
  Outcome<Place> parse(std::string_view name) const;
  // The session is over: calls of several steps fail at the next one.
  void stop() { stopped_ = true; }
  bool stopped() const { return stopped_; }

  void open(const TurnPtr& turn, const Place& name, OpenOptions options, Completion<SpreadNode> done);
  void open(const TurnPtr& turn, const SpreadNode& parent, const std::string& name, OpenOptions options,
            Completion<SpreadNode> done);
  void close(const SpreadNode& node, Completion<void> done) const;
  // Where the node of this name is, or would be made.
  void locate(const TurnPtr& turn, const Place& name, Completion<Place> done);

  // --- spread directories; spread_directories.cc
  // Makes one, or completes one that has the same cells. The result has the cells in which a part was made.
  void spread(const TurnPtr& turn, const Place& name, Layout layout, Completion<std::vector<std::string>> done);
  void list(const TurnPtr& turn, const SpreadDirectory& spread, Completion<Directory> done);
  // Gives the markers among the children of an ordinary directory, from position `from` on, the stat of directories.
  void show_markers(const TurnPtr& turn, const Place& directory, Directory children, Completion<Directory> done,
                    size_t from = 0);
  void set_acl(const TurnPtr& turn, const SpreadDirectory& spread, const AclNames& acl, Completion<void> done);
  void remove(const TurnPtr& turn, const SpreadDirectory& spread, Completion<void> done);

 private:
  using Found = std::optional<SpreadDirectory>;
  using Step = std::function<void(size_t cell, Completion<void>)>;
  using Use = std::move_only_function<void(LockService&, const Opened&, Completion<void>)>;
  struct Opening;

  std::optional<size_t> find(std::string_view cell) const;
  std::string token_of(const Place& name) const;
  // Errors: wrong_cell, if the list lacks one of its cells.
  Outcome<void> check_cells(const SpreadDirectory& spread) const;
  // REQUIRES: check_cells.
  Place place_in(const SpreadDirectory& spread, const Place& name) const;
  CallError lacks_part(const SpreadDirectory& spread, size_t cell) const;

  void open_at(const TurnPtr& turn, const Place& place, OpenOptions options, Completion<Opened> done) const;
  // Opens a node, calls `use` if there is one, and closes the node.
  void visit(const TurnPtr& turn, const Place& place, OpenOptions options, Use use, Completion<void> done);
  void visit_part(const TurnPtr& turn, const SpreadDirectory& spread, size_t cell, Mode mode, Use use,
                  Completion<void> done);
  // In each cell of the layout from position `from` on, one after the other, up to the first error.
  void each(const Layout& layout, const Step& step, Completion<void> done, size_t from = 0);
  // Errors: no_node; permission_denied, if the node cannot be read and may be a marker.
  void read_marker(const TurnPtr& turn, const Place& place, Completion<Found> done);
  void on_unreadable(const TurnPtr& turn, const Place& place, Completion<Found> done);
  // The spread directory that is this node, or above it.
  void find_spread(const TurnPtr& turn, const Place& place, Completion<Found> done);

  void open_plain(const std::shared_ptr<Opening>& opening);
  void on_opened(const std::shared_ptr<Opening>& opening, const Outcome<Opened>& opened);
  void open_in(const std::shared_ptr<Opening>& opening, const SpreadDirectory& spread);
  void open_directory(const std::shared_ptr<Opening>& opening, const SpreadDirectory& spread);
  void watch_parts(const std::shared_ptr<Opening>& opening, SpreadNode directory);

  void make_directories(const TurnPtr& turn, const Place& place, Completion<void> done);
  void make_marker(const TurnPtr& turn, const SpreadDirectory& spread, size_t cell, std::optional<AclNames> acl,
                   Completion<void> done);
  void make_parts(const TurnPtr& turn, const SpreadDirectory& spread, Completion<std::vector<std::string>> done);

  const std::vector<Cell> cells_;
  std::set<Place> hints_;  // markers that were found
  bool stopped_ = false;
};

// For a step that goes on with `next` if the one before has succeeded; `next` is given `done`.
template <class T, class Next>
Completion<void> then(Completion<T> done, Next next) {
  return [done = std::move(done), next = std::move(next)](const Outcome<void>& outcome) mutable {
    if (!outcome) return done(std::unexpected(outcome.error()));
    next(std::move(done));
  };
}

// Whether it succeeded, without its value.
template <class T>
Outcome<void> without_value(const Outcome<T>& outcome) {
  if (!outcome) return std::unexpected(outcome.error());
  return {};
}

// The stat of a marker, as that of the directory for which it stands.
inline Stat as_directory(Stat marker) {
  marker.directory = true;
  marker.length = 0;
  marker.checksum = 0;
  return marker;
}

}  // namespace conclave::chubby
