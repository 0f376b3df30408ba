// Test only: wraps the files and workers of a simulated host. It names each file operation, makes a chosen one fail,
// and notes the operations that must never happen.
#pragma once

#include <algorithm>
#include <cctype>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "env/world.h"

namespace conclave::replica {

enum class DiskTrouble : uint8_t { no_space, quota, no_descriptors, read_only, io_error, hang };

class FailingFiles final : public env::Files {
 public:
  // What an operation needs.
  enum Needs : uint8_t { kNothing = 0, kDescriptor = 1, kWriting = 2, kSpace = 4 | kWriting };

  struct Fault {
    std::string site;
    DiskTrouble trouble = DiskTrouble::io_error;
    // The trouble then lasts until end_trouble(). An I/O error stays with its site; the others affect the whole disk.
    bool lasts = false;
  };

  static bool affects(DiskTrouble trouble, unsigned needs) {
    if (trouble == DiskTrouble::no_space || trouble == DiskTrouble::quota) return (needs & kSpace) == kSpace;
    if (trouble == DiskTrouble::no_descriptors) return (needs & kDescriptor) != 0;
    return trouble != DiskTrouble::read_only || (needs & kWriting) != 0;
  }

  // Begins a life of the process. Until started(), operations may run on any thread.
  env::World wrap(const env::World& world) {
    base_ = &world.files;
    is_starting_ = true;
    failed_files_.clear();
    env::Worker& journal = *workers_.emplace_back(std::make_unique<MarkedWorker>(*this, world.journal_worker));
    env::Worker& snapshots = *workers_.emplace_back(std::make_unique<MarkedWorker>(*this, world.snapshot_worker));
    return {world.clock, world.executor, journal,       snapshots,     *this,
            *this,       world.peers,    world.network, world.entropy, world.faults};
  }
  void started() { is_starting_ = false; }
  void stopping() { ++life_; }
  void end_trouble() { fault = {}; }

  std::string phase;  // It is part of the names of sites.
  Fault fault;
  std::function<void()> hang;
  bool has_struck = false;
  std::map<std::string, unsigned> sites;  // with their Needs
  std::set<std::string> violations;

  Result<std::unique_ptr<env::File>> open(std::string_view name, Open mode) override {
    const bool creates = mode == Open::create_new || mode == Open::create_or_truncate;
    const bool reads = mode == Open::read_only || mode == Open::read_only_direct;
    const unsigned needs = kDescriptor | (creates ? kSpace : reads ? kNothing : kWriting);
    auto file = attempt(creates ? "create" : "open", name, needs, [&] { return base_->open(name, mode); });
    if (!file) return file;
    if (creates) failed_files_.erase(std::string(name));
    return std::make_unique<FailingFile>(*this, std::string(name), *std::move(file));
  }
  Result<std::vector<std::string>> list(std::string_view name) override {
    return attempt("list", name, kDescriptor, [&] { return base_->list(name); });
  }
  Result<bool> exists(std::string_view name) override {
    return attempt("stat", name, kNothing, [&] { return base_->exists(name); });
  }
  Result<> make_directory(std::string_view name) override {
    const bool is_there = base_->exists(name).value_or(false);
    return attempt("make directory", name, is_there ? kNothing : kSpace, [&] { return base_->make_directory(name); });
  }
  Result<> rename(std::string_view from, std::string_view to) override {
    if (failed_files_.contains(std::string(from)))
      violations.insert("renamed after a failed sync: " + std::string(from));
    return attempt("rename", from, kSpace, [&] { return base_->rename(from, to); });
  }
  Result<> remove(std::string_view name) override {
    return attempt("remove", name, kWriting, [&] { return base_->remove(name); });
  }
  Result<> sync_directory(std::string_view name) override {
    return attempt("sync directory", name, kDescriptor | kSpace, [&] { return base_->sync_directory(name); });
  }
  Result<> lock() override {
    return attempt("lock", "", kNothing, [&] { return base_->lock(); });
  }
  Result<uint64_t> free_bytes() override {
    if (has_struck && fault.lasts && fault.trouble == DiskTrouble::no_space) return 0;
    return attempt("statfs", "", kNothing, [&] { return base_->free_bytes(); });
  }

 private:
  class MarkedWorker final : public env::Worker {
   public:
    MarkedWorker(FailingFiles& files, env::Worker& base) : files_(files), base_(base) {}
    void submit(Task work, Task done) override {
      base_.submit(
          [this, work = std::move(work)]() mutable {
            files_.is_on_worker_ = true;
            work();
            files_.is_on_worker_ = false;
          },
          std::move(done));
    }

   private:
    FailingFiles& files_;
    env::Worker& base_;
  };

  class FailingFile final : public env::File {
   public:
    FailingFile(FailingFiles& files, std::string name, std::unique_ptr<env::File> base)
        : files_(files), name_(std::move(name)), base_(std::move(base)) {}
    ~FailingFile() override {
      if (life_ != files_.life_ || files_.is_starting_ || files_.is_on_worker_) return;
      files_.violations.insert("on the event loop: close " + kind_of(name_));
    }

    Result<> write_at(uint64_t offset, BytesView bytes) override {
      return files_.attempt("write", name_, kSpace, [&] { return base_->write_at(offset, bytes); });
    }
    Result<Bytes> read_at(uint64_t offset, size_t size) override {
      return files_.attempt("read", name_, kNothing, [&] { return base_->read_at(offset, size); });
    }
    Result<> sync() override {
      if (files_.failed_files_.contains(name_)) files_.violations.insert("synced again after a failure: " + name_);
      auto synced = files_.attempt("sync", name_, kSpace, [&] { return base_->sync(); });
      // An old segment is recycled like any other: nothing in it counts afterwards.
      if (!synced && !name_.starts_with("journal/segment")) files_.failed_files_.insert(name_);
      if (std::exchange(has_failed_, !synced)) files_.violations.insert("synced again after a failure: " + name_);
      return synced;
    }
    Result<uint64_t> size() override {
      return files_.attempt("size", name_, kNothing, [&] { return base_->size(); });
    }
    Result<> resize(uint64_t size) override {
      const bool grows = size > base_->size().value_or(0);
      return files_.attempt(grows ? "grow" : "shrink", name_, grows ? kSpace : kWriting,
                            [&] { return base_->resize(size); });
    }

   private:
    FailingFiles& files_;
    const std::string name_;
    const std::unique_ptr<env::File> base_;
    const size_t life_ = files_.life_;
    bool has_failed_ = false;
  };

  // "journal/segment-0000000000000003" becomes "journal/segment".
  static std::string kind_of(std::string_view name) {
    const size_t dash = name.find('-'), dot = name.rfind('.');
    if (dash == std::string_view::npos) return std::string(name);
    return std::string(name.substr(0, dash)) + std::string(dot == std::string_view::npos ? "" : name.substr(dot));
  }

  template <class Operation>
  auto attempt(std::string_view doing, std::string_view name, unsigned needs, const Operation& operation)
      -> decltype(operation()) {
    const std::string what = std::string(doing) + " " + kind_of(name);
    const std::string site = phase + (is_starting_ ? ", starting: " : ": ") + what;
    if (!is_starting_ && !is_on_worker_) violations.insert("on the event loop: " + what);
    sites[site] |= needs;
    const bool begins = !has_struck && site == fault.site && affects(fault.trouble, needs);
    const bool continues = has_struck && fault.lasts && affects(fault.trouble, needs) &&
                           (fault.trouble != DiskTrouble::io_error || fault.site.ends_with(": " + what));
    has_struck = has_struck || begins;
    if (begins && fault.trouble == DiskTrouble::hang) hang();
    if ((!begins && !continues) || fault.trouble == DiskTrouble::hang) return operation();
    return fail(fault.trouble <= DiskTrouble::quota            ? ErrorKind::no_space
                : fault.trouble == DiskTrouble::no_descriptors ? ErrorKind::limit
                                                               : ErrorKind::io,
                what + ": injected error");
  }

  env::Files* base_ = nullptr;
  std::vector<std::unique_ptr<MarkedWorker>> workers_;
  size_t life_ = 0;
  bool is_starting_ = true;
  bool is_on_worker_ = false;
  std::set<std::string> failed_files_;
};

}  // namespace conclave::replica
