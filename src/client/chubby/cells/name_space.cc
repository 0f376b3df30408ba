// Finding and opening nodes. What concerns all parts of a spread directory is in spread_directories.cc.
#include "client/chubby/cells/name_space.h"

#include <algorithm>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "client/chubby/names.h"

namespace conclave::chubby {

struct NameSpace::Opening {
  TurnPtr turn;
  Place name;
  OpenOptions options;
  Completion<SpreadNode> done;

  void fail(const CallError& error) { done(std::unexpected(error)); }
};

std::optional<size_t> NameSpace::find(std::string_view cell) const {
  const auto found = std::ranges::find(cells_, cell, &Cell::name);
  return found == cells_.end() ? std::nullopt : std::optional(static_cast<size_t>(found - cells_.begin()));
}

Outcome<Place> NameSpace::parse(std::string_view name) const {
  Outcome<Name> parsed = parse_name(name);
  if (!parsed) return std::unexpected(std::move(parsed.error()));
  const std::optional<size_t> cell = parsed->cell.empty() ? std::optional<size_t>(0) : find(parsed->cell);
  if (!cell)
    return failed(CallCode::wrong_cell, fmt::format("this client's list of cells has no cell {}", parsed->cell));
  return Place{.cell = *cell, .path = std::move(parsed->path)};
}

std::string NameSpace::token_of(const Place& name) const {
  const bool plain = name.cell == 0 && !name.path.starts_with("/ls/");
  return plain ? name.path : fmt::format("/ls/{}{}", name_of(name.cell), name.path == "/" ? "" : name.path);
}

Outcome<void> NameSpace::check_cells(const SpreadDirectory& spread) const {
  for (const std::string& cell : spread.layout.cells) {
    if (find(cell)) continue;
    return failed(CallCode::wrong_cell,
                  fmt::format("{} is spread over the cells {}, but this client's list of cells does not include {}",
                              spread.marker.path, fmt::join(spread.layout.cells, ", "), cell));
  }
  return {};
}

Place NameSpace::place_in(const SpreadDirectory& spread, const Place& name) const {
  const std::string_view below = std::string_view(name.path).substr(spread.marker.path.size());
  if (below.empty()) return {.cell = *find(spread.layout.cells.front()), .path = name.path};
  const std::string_view child = below.substr(1, below.find('/', 1) - 1);
  return {.cell = *find(spread.layout.cell_of(child)), .path = spread.layout.part().append(below)};
}

CallError NameSpace::lacks_part(const SpreadDirectory& spread, size_t cell) const {
  return {.code = CallCode::wrong_cell,
          .message = fmt::format("cell {0} has no part of the spread (sharded) directory {1}. Either the list of cells "
                                 "has the wrong servers for {0}, or creating or removing {1} was interrupted: run "
                                 "`conclave cells spread` to create the missing parts",
                                 name_of(cell), spread.marker.path)};
}

// --- steps

void NameSpace::open_at(const TurnPtr& turn, const Place& place, OpenOptions options, Completion<Opened> done) const {
  if (stopped_) return done(failed(CallCode::session_expired));
  LockService& service = at(place.cell);
  // With the prefix, so that a path that begins with /ls is not taken for the name of a cell.
  const std::string name = "/ls/local" + place.path;
  turn->at(service,
           service.open(name, std::move(options),
                        [turn, done = std::move(done)](Outcome<Opened> opened) mutable { done(std::move(opened)); }));
}

void NameSpace::visit(const TurnPtr& turn, const Place& place, OpenOptions options, Use use, Completion<void> done) {
  open_at(turn, place, std::move(options),
          [turn, &service = at(place.cell), use = std::move(use),
           done = std::move(done)](const Outcome<Opened>& opened) mutable {
            if (!opened) return done(std::unexpected(opened.error()));
            Completion<void> used = [turn, &service, handle = opened->handle,
                                     done = std::move(done)](Outcome<void> outcome) mutable {
              service.close(handle, nullptr);
              done(std::move(outcome));
            };
            if (!use) return used({});
            use(service, *opened, std::move(used));
          });
}

void NameSpace::visit_part(const TurnPtr& turn, const SpreadDirectory& spread, size_t cell, Mode mode, Use use,
                           Completion<void> done) {
  visit(turn, {.cell = cell, .path = spread.layout.part()}, {.mode = mode}, std::move(use),
        [lacking = lacks_part(spread, cell), done = std::move(done)](Outcome<void> outcome) mutable {
          if (!outcome && outcome.error().code == CallCode::no_node) outcome = std::unexpected(std::move(lacking));
          done(std::move(outcome));
        });
}

void NameSpace::each(const Layout& layout, const Step& step, Completion<void> done, size_t from) {
  if (from >= layout.cells.size()) return done({});
  step(*find(layout.cells[from]), then(std::move(done), [this, layout, step, from](Completion<void> finished) {
    each(layout, step, std::move(finished), from + 1);
  }));
}

void NameSpace::read_marker(const TurnPtr& turn, const Place& place, Completion<Found> done) {
  const auto contents = std::make_shared<Bytes>();
  Use read = [turn, contents](LockService& service, const Opened& opened, Completion<void> used) {
    if (opened.stat.directory || opened.stat.length != kMarkerBytes) return used({});
    turn->at(service,
             service.get_contents(opened.handle, [contents, used = std::move(used)](Outcome<Contents> got) mutable {
               if (got) *contents = std::move(got->contents);
               used(without_value(got));
             }));
  };
  visit(turn, place, {}, std::move(read),
        [this, turn, place, contents, done = std::move(done)](const Outcome<void>& outcome) mutable {
          hints_.erase(place);
          if (!outcome) {
            if (outcome.error().code == CallCode::permission_denied) return on_unreadable(turn, place, std::move(done));
            if (outcome.error().code == CallCode::handle_invalid) return done(failed(CallCode::no_node));
            return done(std::unexpected(outcome.error()));
          }
          auto layout = parse_marker(*contents);
          if (!layout) return done(failed(layout.error().code, place.path + ": " + layout.error().message));
          if (!*layout) return done(Found());
          hints_.insert(place);
          done(Found(SpreadDirectory{.marker = place, .layout = **std::move(layout)}));
        });
}

// The listing of its directory shows whether the node can be a marker. If that is unreadable too, it can be one in any
// cell that has spread directories.
void NameSpace::on_unreadable(const TurnPtr& turn, const Place& place, Completion<Found> done) {
  if (place.path == "/") return done(Found());
  const auto is_ordinary = std::make_shared<bool>(false);
  const auto look = [turn, is_ordinary, name = place.path.substr(place.path.rfind('/') + 1)](
                        LockService& service, const Opened& parent, Completion<void> used) {
    auto on_listed = [is_ordinary, name, used = std::move(used)](const Outcome<Directory>& listed) mutable {
      *is_ordinary = listed && std::ranges::none_of(*listed, [&](const DirectoryEntry& child) {
                       return child.name == name && child.stat.length == kMarkerBytes;
                     });
      used(without_value(listed));
    };
    turn->at(service, service.read_directory(parent.handle, std::move(on_listed)));
  };
  Completion<void> decide = [place, is_ordinary, done = std::move(done)](const Outcome<void>& looked) mutable {
    if (*is_ordinary) return done(Found());
    if (!looked && looked.error().code != CallCode::permission_denied) return done(std::unexpected(looked.error()));
    done(failed(CallCode::permission_denied, place.path + " cannot be read, so the client cannot check whether the "
                                                          "directory is spread (sharded) over several cells"));
  };
  visit(turn, {.cell = place.cell, .path = std::string(kPartsDirectory)}, {}, nullptr,
        [=, this, decide = std::move(decide)](const Outcome<void>& parts) mutable {
          *is_ordinary = !parts && parts.error().code == CallCode::no_node;
          if (*is_ordinary) return decide({});
          visit(turn, {.cell = place.cell, .path = parent_path(place.path)}, {}, look, std::move(decide));
        });
}

// Only the nearest node that exists can be a marker, since a marker has no children.
void NameSpace::find_spread(const TurnPtr& turn, const Place& place, Completion<Found> done) {
  if (place.path == "/") return done(Found());
  read_marker(turn, place, [this, turn, place, done = std::move(done)](Outcome<Found> found) mutable {
    if (found || found.error().code != CallCode::no_node) return done(std::move(found));
    find_spread(turn, {.cell = place.cell, .path = parent_path(place.path)}, std::move(done));
  });
}

void NameSpace::locate(const TurnPtr& turn, const Place& name, Completion<Place> done) {
  find_spread(turn, name, [this, name, done = std::move(done)](const Outcome<Found>& found) mutable {
    if (!found) return done(std::unexpected(found.error()));
    if (!*found) return done(name);
    if (const auto known = check_cells(**found); !known) return done(std::unexpected(known.error()));
    done(place_in(**found, name));
  });
}

// --- opening

void NameSpace::open(const TurnPtr& turn, const Place& name, OpenOptions options, Completion<SpreadNode> done) {
  const auto opening = std::make_shared<Opening>(
      Opening{.turn = turn, .name = name, .options = std::move(options), .done = std::move(done)});
  Place hint = name;
  while (hint.path != "/" && !hints_.contains(hint)) hint.path = parent_path(hint.path);
  if (hint.path == "/") return open_plain(opening);
  read_marker(turn, hint, [this, opening](const Outcome<Found>& found) {
    if (found && *found) return open_in(opening, **found);
    if (!found && found.error().code != CallCode::no_node) return opening->fail(found.error());
    open_plain(opening);
  });
}

void NameSpace::open(const TurnPtr& turn, const SpreadNode& parent, const std::string& name, OpenOptions options,
                     Completion<SpreadNode> done) {
  Outcome<std::string> path = path_below(parent.named.path, name);
  if (!path) return done(std::unexpected(std::move(path.error())));
  const auto opening = std::make_shared<Opening>(Opening{.turn = turn,
                                                         .name = {.cell = parent.named.cell, .path = *std::move(path)},
                                                         .options = std::move(options),
                                                         .done = std::move(done)});
  if (parent.spread) return open_in(opening, *parent.spread);
  Completion<Opened> opened = [this, opening, parent, name](const Outcome<Opened>& outcome) {
    if (!parent.in_part) return on_opened(opening, outcome);
    if (!outcome) return opening->fail(outcome.error());
    opening->done(SpreadNode{.named = opening->name,
                             .token = parent.token + '/' + name,
                             .cell = parent.cell,
                             .opened = *outcome,
                             .in_part = true});
  };
  LockService& service = at(parent.cell);
  turn->at(service, service.open(parent.opened.handle, name, opening->options, std::move(opened)));
}

void NameSpace::open_plain(const std::shared_ptr<Opening>& opening) {
  open_at(opening->turn, opening->name, opening->options,
          [this, opening](const Outcome<Opened>& opened) { on_opened(opening, opened); });
}

void NameSpace::on_opened(const std::shared_ptr<Opening>& opening, const Outcome<Opened>& opened) {
  const Place& name = opening->name;
  if (!opened) {
    const CallCode code = opened.error().code;
    if (code != CallCode::no_node && code != CallCode::not_a_directory && code != CallCode::permission_denied) {
      return opening->fail(opened.error());
    }
    return find_spread(opening->turn, {.cell = name.cell, .path = parent_path(name.path)},
                       [this, opening, error = opened.error()](const Outcome<Found>& found) {
                         if (found && *found) return open_in(opening, **found);
                         opening->fail(found ? error : found.error());
                       });
  }
  SpreadNode node{.named = name, .token = token_of(name), .cell = name.cell, .opened = *opened};
  if (opened->created || opened->stat.directory || opened->stat.length != kMarkerBytes) {
    return opening->done(std::move(node));
  }
  read_marker(opening->turn, name, [this, opening, node = std::move(node)](const Outcome<Found>& found) {
    // A client that may only write to a file of that length has opened it, and cannot tell.
    const CallCode code = found ? CallCode::no_node : found.error().code;
    if (found ? !*found : code == CallCode::no_node || code == CallCode::permission_denied) return opening->done(node);
    close(node, nullptr);
    if (!found) return opening->fail(found.error());
    open_in(opening, **found);
  });
}

void NameSpace::open_in(const std::shared_ptr<Opening>& opening, const SpreadDirectory& spread) {
  if (const auto known = check_cells(spread); !known) return opening->fail(known.error());
  // If the home cell has the directory too, it has one name in sequencers by whichever cell it was reached.
  const bool at_home = std::ranges::binary_search(spread.layout.cells, name_of(0));
  if (at_home) opening->name.cell = 0;
  if (opening->name.path == spread.marker.path) return open_directory(opening, spread);
  const Place place = place_in(spread, opening->name);
  open_at(opening->turn, place, opening->options,
          [this, opening, spread, cell = place.cell](const Outcome<Opened>& opened) {
            if (opened) {
              return opening->done(SpreadNode{.named = opening->name,
                                              .token = token_of(opening->name),
                                              .cell = cell,
                                              .opened = *opened,
                                              .in_part = true});
            }
            if (opened.error().code != CallCode::no_node) return opening->fail(opened.error());
            // A child is absent only if the part that would have it is there.
            visit_part(opening->turn, spread, cell, {}, nullptr,
                       [opening, error = opened.error()](const Outcome<void>& part) {
                         const bool there = part || part.error().code == CallCode::permission_denied;
                         opening->fail(there ? error : part.error());
                       });
          });
}

// The marker in the first cell stands for the directory, so that all clients take the same lock.
void NameSpace::open_directory(const std::shared_ptr<Opening>& opening, const SpreadDirectory& spread) {
  if (opening->options.creation == Creation::must) return opening->fail({.code = CallCode::node_exists});
  const Place first = place_in(spread, spread.marker);
  read_marker(opening->turn, first, [this, opening, spread, first](const Outcome<Found>& found) {
    if (!found && found.error().code != CallCode::no_node) return opening->fail(found.error());
    if (!found || !*found || (*found)->layout != spread.layout) return opening->fail(lacks_part(spread, first.cell));
    const OpenOptions& asked = opening->options;
    OpenOptions options{
        .mode = asked.mode, .events = asked.events, .lock_delay_ms = asked.lock_delay_ms, .on_event = asked.on_event};
    open_at(opening->turn, first, std::move(options), [this, opening, spread, first](Outcome<Opened> opened) {
      if (!opened) return opening->fail(opened.error());
      opened->stat = as_directory(opened->stat);
      watch_parts(opening, {.named = opening->name,
                            .token = token_of(opening->name),
                            .cell = first.cell,
                            .opened = *opened,
                            .spread = spread});
    });
  });
}

void NameSpace::watch_parts(const std::shared_ptr<Opening>& opening, SpreadNode directory) {
  if (!opening->options.events.children) return opening->done(std::move(directory));
  const auto node = std::make_shared<SpreadNode>(std::move(directory));
  const Step watch = [this, opening, node](size_t cell, Completion<void> done) {
    open_at(opening->turn, {.cell = cell, .path = node->spread->layout.part()},
            {.events = {.children = true}, .on_event = opening->options.on_event},
            [this, node, cell, done = std::move(done)](const Outcome<Opened>& part) mutable {
              if (part) node->parts.emplace_back(cell, part->handle);
              if (part) return done({});
              const bool missing = part.error().code == CallCode::no_node;
              done(std::unexpected(missing ? lacks_part(*node->spread, cell) : part.error()));
            });
  };
  each(node->spread->layout, watch, [this, opening, node](const Outcome<void>& watched) {
    if (watched) return opening->done(std::move(*node));
    close(*node, nullptr);
    opening->fail(watched.error());
  });
}

void NameSpace::close(const SpreadNode& node, Completion<void> done) const {
  for (const auto& [cell, handle] : node.parts) at(cell).close(handle, nullptr);
  at(node.cell).close(node.opened.handle, std::move(done));
}

}  // namespace conclave::chubby
