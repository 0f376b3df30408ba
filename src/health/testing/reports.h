// Test only: the reports of a healthy cell, to which a test adds faults.
#pragma once

#include <algorithm>
#include <string>
#include <vector>

#include "health/report.h"

namespace conclave::health {

struct TestReports {
  explicit TestReports(int64_t count) {
    for (int64_t id = 1; id <= count; ++id) {
      members.push_back({.id = id, .peer = {"h" + std::to_string(id), 2888}, .progress = admin::Progress()});
      for (int64_t other = 1; other <= count; ++other) progress(id).hears.push_back(other);
    }
  }

  admin::Member& member(int64_t id) { return members.at(static_cast<size_t>(id - 1)); }
  admin::Progress& progress(int64_t id) { return member(id).progress.value(); }
  bool hears(int64_t listener, int64_t speaker) { return std::ranges::count(progress(listener).hears, speaker) > 0; }
  void cut(int64_t from, int64_t to) { std::erase(progress(to).hears, from); }
  void stop(int64_t id) {
    for (const admin::Member& other : members) cut(id, other.id);
  }
  void fail(int64_t id, admin::Ailment ailment) {
    progress(id).ailment = ailment;
    progress(id).has_failed = true;
  }

  admin::ReplicaStatus status(int64_t id) {
    const bool follows = hears(id, master) && hears(master, id);
    admin::ReplicaStatus status{.id = id, .serves = follows && !progress(id).has_failed, .members = members};
    if (follows) status.master = master;
    if (status.serves) {
      status.role = id == master       ? admin::Role::master
                    : member(id).voter ? admin::Role::follower
                                       : admin::Role::observer;
    }
    status.lists_followers = id == master;
    status.voters = std::ranges::count_if(members, &admin::Member::voter);
    for (admin::Member& other : status.members) {
      other.link = hears(id, other.id) ? admin::Link::up : admin::Link::down;
      if (!hears(id, other.id)) other.progress.reset();
      if (id == master && other.id != id && other.progress && hears(other.id, id)) other.acknowledged = 0;
    }
    return status;
  }

  CellReport all() {
    CellReport cell;
    for (const admin::Member& one : members) {
      if (hears(one.id, one.id)) cell.replicas.push_back({.address = one.peer, .status = status(one.id)});
    }
    return cell;
  }

  int64_t master = 1;  // 0: there is none
  std::vector<admin::Member> members;
};

}  // namespace conclave::health
