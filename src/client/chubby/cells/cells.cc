// The calls. The session is in cells_session.cc.
#include "client/chubby/cells/cells.h"

#include <algorithm>
#include <fmt/format.h>

#include "commit/record.h"
#include "wire/chubby/sequencer.h"

namespace conclave::chubby {
namespace {

// The sequencer of the same lock under another name.
std::string renamed(const std::string& text, const std::string& name) {
  std::optional<Sequencer> sequencer = Sequencer::parse(text);
  if (!sequencer) return text;
  sequencer->path = name;
  return sequencer->text();
}

Completion<Stat> of_directory(Completion<Stat> done) {
  return [done = std::move(done)](Outcome<Stat> stat) mutable {
    if (stat) stat = as_directory(*stat);
    done(std::move(stat));
  };
}

}  // namespace

template <class T>
CallId Cells::refuse(Completion<T> done, CallError why) {
  if (done) later([done = std::move(done), why = std::move(why)]() mutable { done(std::unexpected(std::move(why))); });
  return CallId(++last_call_);
}

Outcome<const Cells::Handle*> Cells::look_up(HandleId handle) const {
  const auto found = handles_.find(handle);
  if (found == handles_.end()) return failed(CallCode::not_open);
  if (found->second.poisoned) return failed(CallCode::poisoned);
  if (expiry_) return std::unexpected(*expiry_);
  if (found->second.node == nullptr) return failed(CallCode::session_expired);
  if (found->second.invalid) return failed(CallCode::handle_invalid);
  return &found->second;
}

bool Cells::is_spread(HandleId handle) const {
  const auto found = look_up(handle);
  return found && (*found)->node->spread;
}

template <class T>
CallId Cells::call(Route route, Completion<T> done, Body<T> body, Undo<T> undo) {
  const Outcome<const Handle*> handle = look_up(route.handle.value_or(root()));
  if (!handle) return refuse<T>(std::move(done), handle.error());
  const CallId id(++last_call_);
  // Empty once the program was answered.
  const auto answer = std::make_shared<std::optional<Completion<T>>>(std::move(done));
  const auto tell = [this, answer](Outcome<T> outcome) {
    Completion<T> told = *std::exchange(*answer, std::nullopt);
    if (told) later([told = std::move(told), outcome = std::move(outcome)]() mutable { told(std::move(outcome)); });
  };
  NameSpace& names = sessions_.back().names;
  const std::string sequencer = route.handle ? (*handle)->sequencer : "";
  const bool several = route.several || !sequencer.empty();
  auto start = [this, id, answer, tell, &names, sequencer, node = (*handle)->node,
                changes = route.kind == Line::Kind::change, body = std::move(body),
                undo = std::move(undo)](const TurnPtr& turn) mutable {
    const Use use{.names = names, .turn = turn, .node = node};
    Completion<T> finish = [this, id, answer, tell, use, changes, undo = std::move(undo)](Outcome<T> outcome) mutable {
      if (!*answer) return outcome && undo ? undo(use, outcome) : void();
      line_.answered(id);
      const bool lost = changes && !outcome && outcome.error().code == CallCode::session_expired;
      const CallError why = lost ? outcome.error() : CallError();
      tell(std::move(outcome));
      if (lost) line_.drop([](const Line::Call& other) { return !other.closes; }, why);  // X1
    };
    if (sequencer.empty()) return body(use, std::move(finish));
    check(use, sequencer,
          [use, answer, body = std::move(body), finish = std::move(finish)](Outcome<bool> valid) mutable {
            if (!valid) return finish(std::unexpected(std::move(valid.error())));
            if (!*valid || !*answer) return finish(failed(CallCode::sequencer_invalid));
            body(use, std::move(finish));
          });
  };
  line_.add({.id = id,
             .handle = route.handle.value_or(HandleId()),
             .kind = route.kind,
             .cell = several ? nullptr : &names.at((*handle)->node->cell),
             .start = std::move(start),
             .fail = [tell](const CallError& why) { tell(std::unexpected(why)); }});
  return id;
}

bool Cells::cancel(CallId call) {
  return line_.give_up([call](const Line::Call& other) { return other.id == call; }, {.code = CallCode::cancelled}) !=
         0;
}

// --- handles

CallId Cells::open_node(Route route, OpenOptions options, Completion<Opened> done,
                        std::move_only_function<void(const Use&, OpenOptions, Completion<SpreadNode>)> open) {
  const HandleId id(++last_handle_);
  Handle handle{.node = nullptr,
                .mode = options.mode,
                .lock_delay_ms = options.lock_delay_ms,
                .on_event = std::move(options.on_event)};
  options.on_event = [this, id](Event event) {
    event.handle = id;
    later([this, event = std::move(event)] {
      const auto found = handles_.find(event.handle);
      if (found == handles_.end() || found->second.node == nullptr || found->second.invalid) return;
      found->second.invalid = event.kind == EventKind::handle_invalid;
      const EventFunction listener = found->second.on_event;  // it may close the handle
      if (listener) listener(event);
    });
  };
  route.kind = options.creation == Creation::never ? Line::Kind::read : Line::Kind::change;
  return call<Opened>(
      route, std::move(done),
      [this, id, handle = std::move(handle), options = std::move(options), open = std::move(open)](
          const Use& use, Completion<Opened> finish) mutable {
        open(use, std::move(options),
             [this, id, handle = std::move(handle), finish = std::move(finish)](Outcome<SpreadNode> node) mutable {
               if (!node) return finish(std::unexpected(std::move(node.error())));
               Opened opened = node->opened;
               opened.handle = id;
               handle.node = std::make_shared<const SpreadNode>(*std::move(node));
               handles_.emplace(id, std::move(handle));
               finish(std::move(opened));
             });
      },
      [this, id](const Use& use, const Outcome<Opened>&) {
        use.names.close(*handles_.extract(id).mapped().node, nullptr);
      });
}

CallId Cells::open(std::string_view name, OpenOptions options, Completion<Opened> done) {
  Outcome<Place> place = sessions_.back().names.parse(name);
  if (!place) return refuse<Opened>(std::move(done), std::move(place.error()));
  return open_node({.several = true}, std::move(options), std::move(done),
                   [place = *std::move(place)](const Use& use, OpenOptions asked, Completion<SpreadNode> opened) {
                     use.names.open(use.turn, place, std::move(asked), std::move(opened));
                   });
}

CallId Cells::open(HandleId parent, std::string_view name, OpenOptions options, Completion<Opened> done) {
  return open_node({.handle = parent, .several = true}, std::move(options), std::move(done),
                   [name = std::string(name)](const Use& use, OpenOptions asked, Completion<SpreadNode> opened) {
                     use.names.open(use.turn, *use.node, name, std::move(asked), std::move(opened));
                   });
}

void Cells::close(HandleId handle, Completion<void> done) {
  const auto closed = std::make_shared<Completion<void>>(std::move(done));
  const auto tell = [this, closed] {
    if (*closed) later([told = std::exchange(*closed, nullptr)]() mutable { told({}); });
  };
  const auto found = handles_.find(handle);
  if (found == handles_.end() || handle == root()) return tell();
  const Handle gone = std::move(handles_.extract(found).mapped());
  if (gone.node == nullptr) return tell();
  line_.give_up([handle](const Line::Call& call) { return call.handle == handle && call.kind == Line::Kind::wait; },
                {.code = CallCode::not_open, .message = "the handle was closed"});
  const bool changes = gone.mode.write || gone.node->opened.stat.ephemeral;  // a lock or the node may go with it
  NameSpace& names = sessions_.back().names;
  line_.add({.id = CallId(++last_call_),
             .handle = HandleId(),
             .kind = changes ? Line::Kind::change : Line::Kind::read,
             .closes = true,
             .cell = &names.at(gone.node->cell),
             .start = [&names, node = gone.node, tell](
                          const TurnPtr& turn) { names.close(*node, [turn, tell](const Outcome<void>&) { tell(); }); },
             .fail = [tell](const CallError&) { tell(); }});
}

void Cells::poison(HandleId handle) {
  const auto found = handles_.find(handle);
  if (found == handles_.end() || handle == root()) return;
  found->second.poisoned = true;
  line_.give_up([handle](const Line::Call& call) { return call.handle == handle; }, {.code = CallCode::poisoned});
}

// --- calls on handles

CallId Cells::get_contents(HandleId handle, Completion<Contents> done) {
  return call<Contents>({.handle = handle}, std::move(done), [](const Use& use, Completion<Contents> finish) {
    if (use.node->spread) return finish(failed(CallCode::not_a_file));
    use.step(use.service().get_contents(use.handle(), std::move(finish)));
  });
}

CallId Cells::get_stat(HandleId handle, Completion<Stat> done) {
  return call<Stat>({.handle = handle}, std::move(done), [](const Use& use, Completion<Stat> finish) {
    if (use.node->spread) finish = of_directory(std::move(finish));
    use.step(use.service().get_stat(use.handle(), std::move(finish)));
  });
}

CallId Cells::read_directory(HandleId handle, Completion<Directory> done) {
  const Route route{.handle = handle, .several = is_spread(handle)};
  return call<Directory>(route, std::move(done), [](const Use& use, Completion<Directory> finish) {
    if (!use.node->spread) {
      return use.step(use.service().read_directory(
          use.handle(), [use, finish = std::move(finish)](Outcome<Directory> children) mutable {
            if (!children || use.node->in_part) return finish(std::move(children));
            use.names.show_markers(use.turn, use.node->named, *std::move(children), std::move(finish));
          }));
    }
    // The marker's stat shows whether the handle is valid, and was opened for reading.
    use.step(use.service().get_stat(use.handle(), [use, finish = std::move(finish)](const Outcome<Stat>& stat) mutable {
      if (!stat) return finish(std::unexpected(stat.error()));
      use.names.list(use.turn, *use.node->spread, std::move(finish));
    }));
  });
}

CallId Cells::set_contents(HandleId handle, BytesView contents, std::optional<uint64_t> generation,
                           Completion<Stat> done) {
  const auto found = look_up(handle);
  const bool decides = found && generation && commit::is_record((*found)->node->named.path, contents);
  return call<Stat>({.kind = decides ? Line::Kind::urgent : Line::Kind::change, .handle = handle}, std::move(done),
                    [contents = Bytes(contents), generation](const Use& use, Completion<Stat> finish) {
                      if (use.node->spread) return finish(failed(CallCode::not_a_file));
                      use.step(use.service().set_contents(use.handle(), contents, generation, std::move(finish)));
                    });
}

CallId Cells::set_acl(HandleId handle, const AclNames& acl, std::optional<uint64_t> generation, Completion<Stat> done) {
  const Route route{.kind = Line::Kind::change, .handle = handle, .several = is_spread(handle)};
  return call<Stat>(route, std::move(done), [acl, generation](const Use& use, Completion<Stat> finish) {
    if (use.node->spread) {
      finish = of_directory([use, acl, finish = std::move(finish)](const Outcome<Stat>& stat) mutable {
        if (!stat) return finish(stat);
        use.names.set_acl(use.turn, *use.node->spread, acl,
                          then(std::move(finish), [stat](Completion<Stat> all) { all(stat); }));
      });
    }
    use.step(use.service().set_acl(use.handle(), acl, generation, std::move(finish)));
  });
}

CallId Cells::remove(HandleId handle, Completion<void> done) {
  const bool spread = is_spread(handle);
  if (spread && !handles_.at(handle).mode.write) return refuse<void>(std::move(done), {.code = CallCode::wrong_mode});
  return call<void>({.kind = Line::Kind::change, .handle = handle, .several = spread}, std::move(done),
                    [](const Use& use, Completion<void> finish) {
                      if (use.node->spread) return use.names.remove(use.turn, *use.node->spread, std::move(finish));
                      use.step(use.service().remove(use.handle(), std::move(finish)));
                    });
}

// --- locks

CallId Cells::lock(HandleId handle, LockMode mode, Line::Kind kind, Acquire ask, Completion<Acquired> done) {
  // One that succeeds after it was given up gives the lock back, unless the handle had it before or has asked again.
  const auto attempt = std::make_shared<uint64_t>(0);
  return call<Acquired>(
      {.kind = kind, .handle = handle}, std::move(done),
      [mode, ask, attempt](const Use& use, Completion<Acquired> finish) {
        ++use.node->acquisitions;
        if (!use.service().get_sequencer(use.handle())) *attempt = use.node->acquisitions;
        Completion<Acquired> named = [node = use.node, finish = std::move(finish)](Outcome<Acquired> got) mutable {
          if (got) got->sequencer = renamed(got->sequencer, node->token);
          finish(std::move(got));
        };
        use.step((use.service().*ask)(use.handle(), mode, std::move(named)));
      },
      [attempt](const Use& use, const Outcome<Acquired>&) {
        if (*attempt == use.node->acquisitions && !use.names.stopped()) use.service().release(use.handle(), nullptr);
      });
}

CallId Cells::acquire(HandleId handle, LockMode mode, Completion<Acquired> done) {
  return lock(handle, mode, Line::Kind::wait, &LockService::acquire, std::move(done));
}

CallId Cells::try_acquire(HandleId handle, LockMode mode, Completion<Acquired> done) {
  return lock(handle, mode, Line::Kind::change, &LockService::try_acquire, std::move(done));
}

CallId Cells::acquire_or_give_way(HandleId handle, LockMode mode, Completion<Acquired> done) {
  return lock(handle, mode, Line::Kind::wait, &LockService::acquire_or_give_way, std::move(done));
}

CallId Cells::release(HandleId handle, Completion<void> done) {
  return call<void>({.kind = Line::Kind::change, .handle = handle}, std::move(done),
                    [](const Use& use, Completion<void> finish) {
                      use.step(use.service().release(use.handle(), std::move(finish)));
                    });
}

Outcome<std::string> Cells::get_sequencer(HandleId handle) const {
  const auto found = look_up(handle);
  if (!found)
    return found.error().code == CallCode::handle_invalid ? failed(CallCode::lock_not_held)
                                                          : std::unexpected(found.error());
  const SpreadNode& node = *(*found)->node;
  Outcome<std::string> sequencer = sessions_.back().names.at(node.cell).get_sequencer(node.opened.handle);
  if (sequencer) sequencer = renamed(*sequencer, node.token);
  return sequencer;
}

void Cells::set_sequencer(HandleId handle, std::string_view sequencer) {
  if (const auto found = handles_.find(handle); found != handles_.end()) found->second.sequencer = sequencer;
}

void Cells::check(const Use& use, const std::string& sequencer, Completion<bool> done) {
  const std::optional<Sequencer> parsed = Sequencer::parse(sequencer);
  if (!parsed) return done(false);
  const Outcome<Place> name = use.names.parse(parsed->path);
  if (!name) return name.error().code == CallCode::wrong_cell ? done(std::unexpected(name.error())) : done(false);
  use.names.locate(use.turn, *name, [use, sequencer, done = std::move(done)](const Outcome<Place>& place) mutable {
    if (!place) return done(std::unexpected(place.error()));
    LockService& service = use.names.at(place->cell);
    use.turn->at(service, service.check_sequencer(renamed(sequencer, place->path), std::move(done)));
  });
}

CallId Cells::check_sequencer(std::string_view sequencer, Completion<bool> done) {
  return call<bool>({.several = true}, std::move(done),
                    [sequencer = std::string(sequencer)](const Use& use, Completion<bool> finish) {
                      check(use, sequencer, std::move(finish));
                    });
}

// --- promises

CallId Cells::prepare(std::string_view name, std::vector<Change> changes, Completion<void> done) {
  for (const Change& change : changes) {
    const Outcome<Place> place = sessions_.back().names.parse(change.name);
    if (!place || place->cell == 0) continue;  // the home cell's client says what is wrong
    return refuse<void>(std::move(done),
                        {.code = CallCode::wrong_cell,
                         .message = change.name + ": the file is not in this client's home cell; add a separate client "
                                                  "for the file's cell to the transaction"});
  }
  return call<void>(
      {.kind = Line::Kind::change}, std::move(done),
      [name = std::string(name), changes = std::move(changes)](const Use& use, Completion<void> finish) mutable {
        use.step(use.service().prepare(name, std::move(changes), std::move(finish)));
      },
      [name = std::string(name)](const Use& use, const Outcome<void>&) { use.service().decide(name, false, nullptr); });
}

CallId Cells::decide(std::string_view name, bool commit, Completion<void> done) {
  return call<void>({.kind = Line::Kind::urgent}, std::move(done),
                    [name = std::string(name), commit](const Use& use, Completion<void> finish) {
                      use.step(use.service().decide(name, commit, std::move(finish)));
                    });
}

CallId Cells::list_promises(Completion<std::vector<PromiseInfo>> done) {
  return call<std::vector<PromiseInfo>>({}, std::move(done),
                                        [](const Use& use, Completion<std::vector<PromiseInfo>> finish) {
                                          use.step(use.service().list_promises(std::move(finish)));
                                        });
}

// --- spread directories

CallId Cells::spread(std::string_view name, Completion<std::vector<std::string>> done) {
  Outcome<Place> place = sessions_.back().names.parse(name);
  if (!place) return refuse<std::vector<std::string>>(std::move(done), std::move(place.error()));
  Layout layout{.id = fmt::format("{:016x}", entropy_.u64()), .cells = names_};
  std::ranges::sort(layout.cells);
  return call<std::vector<std::string>>(
      {.kind = Line::Kind::change, .several = true}, std::move(done),
      [place = *std::move(place), layout](const Use& use, Completion<std::vector<std::string>> finish) {
        use.names.spread(use.turn, place, layout, std::move(finish));
      });
}

CallId Cells::locate(std::string_view name, Completion<std::string> done) {
  Outcome<Place> named = sessions_.back().names.parse(name);
  if (!named) return refuse<std::string>(std::move(done), std::move(named.error()));
  return call<std::string>(
      {.several = true}, std::move(done), [named = *std::move(named)](const Use& use, Completion<std::string> finish) {
        use.names.locate(use.turn, named, [use, finish = std::move(finish)](const Outcome<Place>& place) mutable {
          if (!place) return finish(std::unexpected(place.error()));
          finish(fmt::format("/ls/{}{}", use.names.name_of(place->cell), place->path == "/" ? "" : place->path));
        });
      });
}

}  // namespace conclave::chubby
