// The records of names, read from the tree through the lock service's client. Loop thread only.
//
// Invariants:
//   Z1  The records of look_up() were in the tree at some moment between the call and its completion: a file is read
//       through the client, whose cache is coherent (CH-56), a directory at the master. Only the contents of one
//       generation of a file are kept here, and those do not change (known_nodes.h).
//   Z2  No ephemeral file is kept open, nor opened twice for the same contents: a handle would keep the file when its
//       owner has gone (CH-23). It is looked up in its directory.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "client/chubby/lock_service.h"
#include "frontend/dns/known_nodes.h"
#include "frontend/dns/zone.h"
#include "frontend/dns/zone_source.h"

namespace conclave::frontend::dns {

struct TreeLimits {
  size_t nodes_max = 10'000;  // known, and of these handles open
  size_t bytes_max = 64 << 20;
};

class ZoneTree final : public ZoneSource {
 public:
  // `ttl`: of records that say none. REQUIRES: the service outlives *this.
  ZoneTree(conclave::chubby::LockService& service, Zone zone, uint32_t ttl, TreeLimits limits);
  ~ZoneTree() override;
  ZoneTree(const ZoneTree&) = delete;
  ZoneTree& operator=(const ZoneTree&) = delete;

  // Fails as calls of the lock service do.
  void look_up(const Name& name, Done done) override;
  // Reads a directory once for all of its ephemeral files.
  void batch(const std::function<void()>& look_ups) override;

 private:
  // A node as it is now.
  struct View {
    bool exists = false;
    bool directory = false;
    conclave::chubby::Directory listing;  // of a directory
    Records records;                      // of a file
  };
  using Viewed = conclave::chubby::Completion<View>;
  struct Gathering;
  struct Wanted {
    std::string path;
    Done done;
  };

  void view(const std::string& path, int attempts, Viewed done);
  void open(const std::string& path, int attempts, Viewed done);
  void use(const std::string& path, conclave::chubby::HandleId handle, bool directory, int attempts, Viewed done);
  void look_again(const std::string& path, int attempts, const conclave::chubby::CallError& error, Viewed done);
  void look_up_node(const std::string& path, Done done);
  void look_up_ephemeral(const std::string& directory, std::vector<Wanted> files);
  void look_up_listed(const conclave::chubby::DirectoryEntry* entry, const std::string& path, Done done);
  void gather(const std::string& path, const conclave::chubby::Directory& listing, Done done);
  // Records of a file that was listed with this stat; null if it has gone since.
  void read_listed(const std::string& path, const conclave::chubby::Stat& stat,
                   conclave::chubby::Completion<Records> done);
  conclave::chubby::CallId open_node(const std::string& path,
                                     conclave::chubby::Completion<conclave::chubby::Opened> done);
  // Those of these contents, parsed only if they are new.
  Records records_of(const std::string& path, const conclave::chubby::Contents& contents);
  void keep(KnownNode node);
  void forget(const std::string& path);
  void close(conclave::chubby::HandleId handle) { service_.close(handle, nullptr); }
  // A function that does nothing once *this is destroyed.
  template <class Function>
  auto guarded(Function function) {
    return [function = std::move(function), alive = std::weak_ptr(alive_)](auto&&... arguments) mutable {
      if (!alive.expired()) function(std::forward<decltype(arguments)>(arguments)...);
    };
  }

  conclave::chubby::LockService& service_;
  const Zone zone_;
  const uint32_t ttl_;
  KnownNodes known_;
  std::optional<std::map<std::string, std::vector<Wanted>>> batch_;  // by directory, during batch()
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace conclave::frontend::dns
