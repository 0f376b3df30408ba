// Tracks the text of /zookeeper/config during one mastership, including a text that is proposed and not yet
// applied. A client's reconfig writes that node, and so does Housekeeping. Loop thread only.
#pragma once

#include <optional>
#include <string>
#include <utility>

#include "replica/requests/master_ports.h"
#include "state/service/service.h"

namespace conclave::replica {

class ConfigNode {
 public:
  ConfigNode(const state::Service& service, const MasterPorts& ports) : service_(service), ports_(ports) {}

  // The text that the transaction after `last` would have to write. It is empty if there is nothing to show.
  std::string text_after(Zxid last) const {
    return ports_.member_config(proposed_.empty() ? applied() : proposed_, Zxid(last.epoch(), last.counter() + 1));
  }
  void on_proposed(std::string text) { proposed_ = std::move(text); }
  void clear() { proposed_.clear(); }

  // Returns the write that brings the node up to date, if one is needed. It must be the transaction after `last`.
  std::optional<state::SetDataRequest> update_after(Zxid last) {
    std::string text = text_after(last);
    if (text.empty() || text == proposed_) return std::nullopt;
    proposed_ = text;
    if (text == applied()) return std::nullopt;
    return state::SetDataRequest{.path = kPath, .data = std::move(text)};
  }

 private:
  static constexpr const char* kPath = "/zookeeper/config";

  std::string applied() const {
    const auto node = service_.get(kPath, state::super_identities());
    return node ? std::string(node->data) : std::string();
  }

  const state::Service& service_;
  const MasterPorts& ports_;
  std::string proposed_;
};

}  // namespace conclave::replica
