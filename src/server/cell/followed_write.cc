#include "server/cell/followed_write.h"

#include <algorithm>
#include <fmt/format.h>
#include <functional>
#include <nlohmann/json.hpp>
#include <utility>

#include "base/server_number.h"
#include "page/recording/recording.h"
#include "server/past/json_member.h"

namespace conclave::server {
namespace {

using OrderedJson = nlohmann::ordered_json;
using recording::Recording;

// A recording takes its events in the order of time.
class Events {
 public:
  template <class Tell>
  void at(std::optional<Instant> time, Tell tell) {
    if (time) events_.emplace_back(*time, std::move(tell));
  }
  // `begin`: what is so when the first one happens.
  template <class Begin>
  void tell_all(Recording* out, Begin begin) {
    if (events_.empty()) return;
    std::ranges::stable_sort(events_, {}, &Event::first);
    out->begin(events_.front().first);
    begin(events_.front().first);
    for (const auto& [time, tell] : events_) tell(*out, time);
  }

 private:
  using Event = std::pair<Instant, std::function<void(Recording&, Instant)>>;
  std::vector<Event> events_;
};

std::optional<Instant> find(const std::map<ReplicaId, Instant>& times, ReplicaId id) {
  const auto found = times.find(id);
  return found == times.end() ? std::nullopt : std::optional(found->second);
}

// What to add to the follower's times to have the master's.
std::optional<Duration> clock_offset(const FollowedWrite& followed, ReplicaId id, const WriteMarks& marks) {
  const auto sent = find(followed.write.sent, id);
  if (!sent || !marks.got) return std::nullopt;
  const auto heard = find(followed.write.heard, id);
  const Duration there = marks.durable ? *marks.durable - *marks.got : Duration{0};
  const Duration on_the_way = heard ? std::max(*heard - *sent - there, Duration{0}) : Duration{0};
  return *sent + on_the_way / 2 - *marks.got;
}

void message(Events& events, std::optional<Instant> sent, std::optional<Instant> got, recording::Message what) {
  if (!sent) return;
  const auto id = std::make_shared<uint64_t>(0);
  events.at(sent, [id, what = std::move(what)](Recording& out, Instant now) { *id = out.send(now, what); });
  if (got) events.at(std::max(*got, *sent), [id](Recording& out, Instant now) { out.got(now, *id); });
}

void disk(Events& events, const std::string& at, const FollowedWrite& followed, std::optional<Instant> begun,
          std::optional<Instant> durable) {
  events.at(begun, [=, index = followed.write.marks.index, ballot = followed.write.ballot, text = followed.write.text](
                       Recording& out, Instant now) {
    out.entry(now, at, index.value, ballot, text);
    out.writes(now, at, 1);
  });
  events.at(durable, [at](Recording& out, Instant now) { out.durable(now, at, 1); });
}

void applied(Events& events, const std::string& at, Index index, std::optional<Instant> when) {
  events.at(when, [=](Recording& out, Instant now) { out.applied(now, at, index.value); });
}

void answers(Events& events, const std::string& at, std::optional<Instant> when) {
  events.at(when, [at](Recording& out, Instant now) {
    out.say(now, "The client gets its response",
            fmt::format("Replica {} has applied the write and responds to the client.", at));
  });
}

void arrives(Events& events, const std::string& at, const std::string& text, std::optional<Instant> when) {
  events.at(when, [=](Recording& out, Instant now) {
    out.say(now, "A request arrives", fmt::format("A client of replica {} requests: {}.", at, text));
  });
}

void add_master(Events& events, const FollowedWrite& followed) {
  const PickedWrite& write = followed.write;
  const std::string at = name_of(followed.master);
  if (write.origin == followed.master) arrives(events, at, write.text, followed.submitted);
  disk(events, at, followed, write.marks.got, write.marks.durable);
  events.at(write.marks.committed, [&followed, at](Recording& out, Instant now) {
    const PickedWrite& chosen = followed.write;
    const auto disks = std::ranges::count_if(chosen.heard, [&](const auto& heard) { return heard.second <= now; }) +
                       (chosen.marks.durable && *chosen.marks.durable <= now);
    out.mark(now, at, recording::Mark::chosen, fmt::format("on {} of {} disks", disks, followed.voters));
    out.say(now, "The write is committed", "A majority of the voters has the write on disk, so it is durable.");
  });
  applied(events, at, write.marks.index, write.marks.committed);
  if (write.origin == followed.master) answers(events, at, write.marks.committed);
}

void add_follower(Events& events, const FollowedWrite& followed, ReplicaId id, const FollowerMarks& told) {
  const PickedWrite& write = followed.write;
  const std::string at = name_of(id), master = name_of(followed.master);
  const auto offset = clock_offset(followed, id, told.marks);
  const auto laid = [&](std::optional<Instant> time) {
    return time && offset ? std::optional(*time + *offset) : std::nullopt;
  };
  if (write.origin == id) {
    arrives(events, at, write.text, laid(told.submitted));
    message(events, laid(told.submitted), write.marks.got,
            {.from = at, .to = master, .type = "Request", .text = write.text, .ballot = write.ballot});
  }
  const auto got = laid(told.marks.got), durable = laid(told.marks.durable);
  message(events, find(write.sent, id), got,
          {.from = master, .to = at, .type = "Entry", .text = write.text, .ballot = write.ballot});
  disk(events, at, followed, got, durable);
  message(events, durable, find(write.heard, id),
          {.from = at, .to = master, .type = "On disk", .text = {}, .ballot = write.ballot});
  auto committed = laid(told.marks.committed);
  if (committed && write.marks.committed) committed = std::max(*committed, *write.marks.committed);
  const auto heard = find(write.told, id);
  if (committed && heard && *heard <= *committed) {
    message(events, heard, committed,
            {.from = master, .to = at, .type = "Committed", .text = {}, .ballot = write.ballot});
  }
  applied(events, at, write.marks.index, committed);
  if (write.origin == id) answers(events, at, committed);
}

OrderedJson time_json(std::optional<Instant> time) {
  return time ? OrderedJson(time->us) : OrderedJson();
}

std::optional<Instant> read_time(const OrderedJson& json, const char* name) {
  const auto us = member_or(json, name, int64_t{-1});
  return us < 0 ? std::nullopt : std::optional(Instant{us});
}

OrderedJson times_json(const std::map<ReplicaId, Instant>& times) {
  OrderedJson out = OrderedJson::object();
  for (const auto& [id, time] : times) out[std::to_string(id.value)] = time.us;
  return out;
}

std::map<ReplicaId, Instant> read_times(const OrderedJson& json, const char* name) {
  std::map<ReplicaId, Instant> out;
  const auto found = json.find(name);
  if (found == json.end() || !found->is_object()) return out;
  for (int id = 1; id <= UINT8_MAX; ++id) {
    if (const auto time = read_time(*found, std::to_string(id).c_str()))
      out[ReplicaId(static_cast<uint8_t>(id))] = *time;
  }
  return out;
}

OrderedJson marks_json(const WriteMarks& marks) {
  return {{"index", marks.index.value},
          {"got", time_json(marks.got)},
          {"durable", time_json(marks.durable)},
          {"committed", time_json(marks.committed)}};
}

std::optional<Subjects> read_subjects(const OrderedJson& json) {
  const auto paths = json.find("paths");
  if (paths == json.end() || !paths->is_array()) return std::nullopt;
  Subjects subjects{.paths = {}, .keyspace = member_or(json, "keyspace", true)};
  for (const OrderedJson& path : *paths) {
    if (!path.is_string()) return std::nullopt;
    subjects.paths.push_back(path.get<std::string>());
  }
  return subjects;
}

WriteMarks read_write_marks(const OrderedJson& json) {
  return {.index = Index(member_or(json, "index", uint64_t{0})),
          .got = read_time(json, "got"),
          .durable = read_time(json, "durable"),
          .committed = read_time(json, "committed")};
}

}  // namespace

std::string recording_of(const FollowedWrite& followed) {
  const PickedWrite& write = followed.write;
  Recording out;
  out.set_title(
      write.origin == ReplicaId()
          ? fmt::format("{}, started by the master", write.text)
          : fmt::format("{}, requested by a client of replica {}", write.text, name_of(write.origin)),
      "This trace shows the path of one write through this cell. Because clocks differ, a follower's times are "
      "estimated from the master's round trip to it, assuming the same network delay in both directions.");
  Events events;
  for (const ReplicaId id : followed.replicas) {
    const bool leads = id == followed.master;
    const bool told = leads || followed.followers.contains(id);
    out.add_place({.name = name_of(id),
                   .title = "Replica " + name_of(id),
                   .note = leads  ? "master"
                           : told ? ""
                                  : "no trace data: the replica is unreachable or runs an older build"});
  }
  add_master(events, followed);
  for (const auto& [id, told] : followed.followers) add_follower(events, followed, id, told);
  events.tell_all(&out, [&](Instant now) {
    for (const ReplicaId id : followed.replicas) {
      const bool leads = id == followed.master;
      out.becomes(now, name_of(id),
                  {.is = leads ? "master" : "follower",
                   .look = leads ? recording::Look::lead : recording::Look::line,
                   .ballot = write.ballot});
    }
  });
  return out.text();
}

OrderedJson to_json(const PickedWrite& write) {
  OrderedJson out = marks_json(write.marks);
  out.update({{"ballot", write.ballot},
              {"text", write.text},
              {"origin", write.origin.value},
              {"number", write.number},
              {"sent", times_json(write.sent)},
              {"heard", times_json(write.heard)},
              {"told", times_json(write.told)}});
  if (write.subjects) out.update({{"paths", write.subjects->paths}, {"keyspace", write.subjects->keyspace}});
  return out;
}

PickedWrite read_picked(const OrderedJson& json) {
  return {.marks = read_write_marks(json),
          .ballot = member_or(json, "ballot", std::string()),
          .text = member_or(json, "text", std::string()),
          .subjects = read_subjects(json),
          .origin = ReplicaId(member_or(json, "origin", uint8_t{0})),
          .number = member_or(json, "number", uint64_t{0}),
          .sent = read_times(json, "sent"),
          .heard = read_times(json, "heard"),
          .told = read_times(json, "told")};
}

OrderedJson to_json(const FollowerMarks& marks) {
  OrderedJson out = marks_json(marks.marks);
  out["submitted"] = time_json(marks.submitted);
  return out;
}

FollowerMarks read_marks(const OrderedJson& json) {
  return {.submitted = read_time(json, "submitted"), .marks = read_write_marks(json)};
}

}  // namespace conclave::server
