// Making, listing and removing spread directories: what concerns all of their parts.
#include <algorithm>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "client/chubby/cells/name_space.h"
#include "client/chubby/names.h"

namespace conclave::chubby {

void NameSpace::make_directories(const TurnPtr& turn, const Place& place, Completion<void> done) {
  if (place.path == "/") return done({});
  make_directories(turn, {.cell = place.cell, .path = parent_path(place.path)},
                   then(std::move(done), [this, turn, place](Completion<void> made) {
                     visit(turn, place, {.creation = Creation::if_missing, .directory = true}, nullptr,
                           std::move(made));
                   }));
}

void NameSpace::make_marker(const TurnPtr& turn, const SpreadDirectory& spread, size_t cell,
                            std::optional<AclNames> acl, Completion<void> done) {
  Outcome<Bytes> text = marker_of(spread.layout);
  if (!text) return done(std::unexpected(std::move(text.error())));
  const Place place{.cell = cell, .path = spread.marker.path};
  const auto compare = [this, turn, place, layout = spread.layout](Completion<void> compared) {
    read_marker(turn, place, [=, this, compared = std::move(compared)](const Outcome<Found>& found) mutable {
      if (!found) return compared(std::unexpected(found.error()));
      if (*found && (*found)->layout == layout) return compared({});
      compared(
          failed(CallCode::node_exists,
                 fmt::format("another client created the same path in cell {} at the same time", name_of(place.cell))));
    });
  };
  const OpenOptions options{.creation = Creation::if_missing, .contents = *std::move(text), .acl = std::move(acl)};
  make_directories(turn, {.cell = cell, .path = parent_path(place.path)},
                   then(std::move(done), [=, this](Completion<void> made) {
                     visit(turn, place, options, nullptr, then(std::move(made), compare));
                   }));
}

// Parts and markers get the rights of the first marker, which has inherited them as a directory would have.
void NameSpace::make_parts(const TurnPtr& turn, const SpreadDirectory& spread,
                           Completion<std::vector<std::string>> done) {
  struct Made {
    std::optional<AclNames> acl;
    std::vector<std::string> cells;
  };
  const auto made = std::make_shared<Made>();
  const Step make = [=, this](size_t cell, Completion<void> in_cell) {
    const auto make_part = [=, this](Completion<void> part_made) {
      const auto note = [=, this](LockService&, const Opened& part, Completion<void> used) {
        if (part.created) made->cells.push_back(name_of(cell));
        used({});
      };
      visit(turn, {.cell = cell, .path = spread.layout.part()},
            {.creation = Creation::if_missing, .directory = true, .acl = made->acl}, note,
            then(std::move(part_made), [=, this](Completion<void> marked) {
              make_marker(turn, spread, cell, made->acl, std::move(marked));
            }));
    };
    make_directories(turn, {.cell = cell, .path = std::string(kPartsDirectory)}, then(std::move(in_cell), make_part));
  };
  const auto read_rights = [made](LockService&, const Opened& marker, Completion<void> used) {
    made->acl = marker.stat.acl;
    used({});
  };
  Completion<void> finish = [made, done = std::move(done)](const Outcome<void>& outcome) mutable {
    if (!outcome) return done(std::unexpected(outcome.error()));
    done(made->cells);
  };
  visit(turn, place_in(spread, spread.marker), {}, read_rights,
        then(std::move(finish), [=, this](Completion<void> all) { each(spread.layout, make, std::move(all)); }));
}

// The marker in the first cell is made first, and decides between clients that spread one name at the same time.
void NameSpace::spread(const TurnPtr& turn, const Place& name, Layout layout,
                       Completion<std::vector<std::string>> done) {
  const auto wanted = std::make_shared<SpreadDirectory>(SpreadDirectory{.marker = name, .layout = std::move(layout)});
  if (name.path == "/" || (name.path + '/').starts_with(std::string(kPartsDirectory) + '/')) {
    return done(failed(CallCode::bad_argument, name.path + " cannot be spread"));
  }
  const auto adopted = std::make_shared<bool>(false);
  // A directory that was begun with the same cells keeps its id.
  const auto judge = [=, this](size_t cell, const Found& found) -> Outcome<void> {
    const auto exists = [&](const std::string& what) {
      return failed(CallCode::node_exists, fmt::format("in cell {} {}", name_of(cell), what));
    };
    if (!found) return exists("the path already exists, and only a new directory can be spread (sharded) over cells");
    if (found->layout.cells != wanted->layout.cells) {
      return exists(fmt::format("the directory is already spread over the cells {}, and this list cannot be changed",
                                fmt::join(found->layout.cells, ", ")));
    }
    if (std::exchange(*adopted, true) && found->layout != wanted->layout)
      return exists("the path is already used by another directory that is spread over cells");
    wanted->layout = found->layout;
    return {};
  };
  const Step look = [=, this](size_t cell, Completion<void> looked) {
    const Place place{.cell = cell, .path = name.path};
    read_marker(turn, place, [=, this, looked = std::move(looked)](const Outcome<Found>& found) mutable {
      if (found) return looked(judge(cell, *found));
      if (found.error().code != CallCode::no_node) return looked(std::unexpected(found.error()));
      find_spread(turn, place, [looked = std::move(looked)](const Outcome<Found>& above) mutable {
        if (!above || !*above) return looked(without_value(above));
        looked(failed(CallCode::bad_argument,
                      "a parent directory is already spread (sharded) over cells: " + (*above)->marker.path));
      });
    });
  };
  using Listed = Completion<std::vector<std::string>>;
  const auto make = [=, this](Listed made) {
    make_marker(turn, *wanted, place_in(*wanted, name).cell, std::nullopt,
                then(std::move(made), [=, this](Listed all) { make_parts(turn, *wanted, std::move(all)); }));
  };
  each(wanted->layout, look, then(std::move(done), make));
}

void NameSpace::list(const TurnPtr& turn, const SpreadDirectory& spread, Completion<Directory> done) {
  const auto all = std::make_shared<Directory>();
  const auto read = [turn, all](LockService& service, const Opened& part, Completion<void> used) {
    turn->at(service, service.read_directory(part.handle,
                                             [all, used = std::move(used)](const Outcome<Directory>& listed) mutable {
                                               if (listed) all->insert(all->end(), listed->begin(), listed->end());
                                               used(without_value(listed));
                                             }));
  };
  each(
      spread.layout,
      [=, this](size_t cell, Completion<void> listed) { visit_part(turn, spread, cell, {}, read, std::move(listed)); },
      then(std::move(done), [all](Completion<Directory> whole) {
        std::ranges::sort(*all, {}, &DirectoryEntry::name);
        whole(std::move(*all));
      }));
}

void NameSpace::show_markers(const TurnPtr& turn, const Place& directory, Directory children,
                             Completion<Directory> done, size_t from) {
  while (from < children.size() && children[from].stat.length != kMarkerBytes) ++from;
  if (from == children.size()) return done(std::move(children));
  const Place place{.cell = directory.cell,
                    .path = (directory.path == "/" ? "/" : directory.path + '/') + children[from].name};
  read_marker(turn, place,
              [=, this, children = std::move(children), done = std::move(done)](const Outcome<Found>& found) mutable {
                const CallCode code = found ? CallCode::no_node : found.error().code;
                if (code != CallCode::no_node && code != CallCode::not_supported && code != CallCode::permission_denied)
                  return done(std::unexpected(found.error()));
                if (found && *found) children[from].stat = as_directory(children[from].stat);
                show_markers(turn, directory, std::move(children), std::move(done), from + 1);
              });
}

// Of all but the first marker, which the caller has changed.
void NameSpace::set_acl(const TurnPtr& turn, const SpreadDirectory& spread, const AclNames& acl,
                        Completion<void> done) {
  constexpr Mode kChange = {.read = false, .change_acl = true};
  const auto change = [acl](LockService& service, const Opened& node, Completion<void> used) {
    service.set_acl(node.handle, acl, std::nullopt,
                    [used = std::move(used)](const Outcome<Stat>& changed) mutable { used(without_value(changed)); });
  };
  const Step of_part = [=, this](size_t cell, Completion<void> changed) {
    visit_part(turn, spread, cell, kChange, change, std::move(changed));
  };
  const Step of_marker = [=, this](size_t cell, Completion<void> changed) {
    visit(turn, {.cell = cell, .path = spread.marker.path}, {.mode = kChange}, change, std::move(changed));
  };
  each(spread.layout, of_part,
       then(std::move(done), [=, this](Completion<void> all) { each(spread.layout, of_marker, std::move(all), 1); }));
}

// Each cell refuses to remove a part that has a child (CH-92), so no child is lost, even one that is made meanwhile.
// Markers go last: as long as the first one is there, spread() can complete the directory again.
void NameSpace::remove(const TurnPtr& turn, const SpreadDirectory& spread, Completion<void> done) {
  constexpr Mode kWrite = {.read = false, .write = true};
  const auto remove_it = [](LockService& service, const Opened& node, Completion<void> used) {
    service.remove(node.handle, std::move(used));
  };
  const Step remove_part = [=, this](size_t cell, Completion<void> removed) {
    visit_part(turn, spread, cell, kWrite, remove_it, std::move(removed));
  };
  const Step remove_marker = [=, this](size_t cell, Completion<void> removed) {
    visit(turn, {.cell = cell, .path = spread.marker.path}, {.mode = kWrite}, remove_it, std::move(removed));
  };
  const auto remove_markers = [=, this](Completion<void> removed) {
    each(spread.layout, remove_marker,
         then(std::move(removed),
              [=, this](Completion<void> last) {
                remove_marker(place_in(spread, spread.marker).cell, std::move(last));
              }),
         1);
  };
  list(turn, spread, [=, this, done = std::move(done)](const Outcome<Directory>& children) mutable {
    if (!children) return done(std::unexpected(children.error()));
    if (!children->empty()) return done(failed(CallCode::not_empty));
    each(spread.layout, remove_part, [=, this, done = std::move(done)](const Outcome<void>& parts) mutable {
      if (parts) return remove_markers(std::move(done));
      if (parts.error().code == CallCode::wrong_cell) return done(parts);  // another client is removing it
      make_parts(turn, spread, [parts, done = std::move(done)](const auto&) mutable { done(parts); });
    });
  });
}

}  // namespace conclave::chubby
