// Decides how large an answer over UDP may be. The source address of a query can be forged, so large answers could be
// used to flood that address. Pure.
//
// Invariant U1: an answer that is more than kFreeFactor times as large as its query goes to a loopback address, or is
// charged to a budget. Each private address has a budget, and all public addresses share one.
#pragma once

#include <array>
#include <cstddef>
#include <optional>
#include <string>

#include "base/time.h"
#include "frontend/dns/message/answer_writer.h"

namespace conclave::frontend::dns {

// Returns the size of the client's buffer.
size_t buffer_bytes(const Query& query);

// HAProxy discards an answer with addresses that has the flag TC, and does not retry over TCP. Its queries have EDNS
// without the flag DO, which recursive resolvers set, and a buffer of 512 bytes by default or of 8192 and more.
Subset subset_for(const Query& query);

class UdpBudget {
 public:
  static constexpr size_t kFreeFactor = 3;
  static constexpr size_t kPrivateBytesPerSecond = 1 << 20;
  static constexpr size_t kPublicBytesPerSecond = 64 << 10;
  static constexpr size_t kPublicBytesMax = 1'232;  // needs no IP fragments on any path

  struct Source {
    std::optional<size_t> account;  // none for loopback
    size_t query_bytes = 0;
  };
  // A host that is not a literal address counts as public.
  static Source source_of(const std::string& host, size_t query_bytes);

  // Returns the largest size that an answer may have now.
  size_t allowance(const Source& source, Instant now);
  // REQUIRES: `bytes` is within the last allowance().
  void charge(const Source& source, size_t bytes);

 private:
  static constexpr size_t kPublic = 0;
  static constexpr size_t kAccounts = 4'096;  // Private addresses with the same hash share a budget.

  struct Account {
    size_t spent = 0;
    Instant since;  // the start of the current second
  };
  std::array<Account, kAccounts> accounts_{};
};

}  // namespace conclave::frontend::dns
