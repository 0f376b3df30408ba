#include "env/peers.h"

namespace conclave::env {

void PeerNetwork::deliver(ReplicaId from, BytesView frame) const {
  const auto channel = channel_of(frame);
  PeerReceiver* const receiver = channel ? receivers_[static_cast<size_t>(*channel)] : nullptr;
  if (receiver != nullptr) receiver->on_peer_frame(from, frame);
}

void PeerNetwork::tell_up(ReplicaId peer) const {
  for (PeerReceiver* const receiver : receivers_) {
    if (receiver != nullptr) receiver->on_peer_up(peer);
  }
}

void PeerNetwork::tell_down(ReplicaId peer) const {
  for (PeerReceiver* const receiver : receivers_) {
    if (receiver != nullptr) receiver->on_peer_down(peer);
  }
}

void PeerNetwork::tell_activity(ReplicaId peer, LinkActivity activity) const {
  for (PeerReceiver* const receiver : receivers_) {
    if (receiver != nullptr) receiver->on_peer_activity(peer, activity);
  }
}

Bytes PeerNetwork::credentials_for(ReplicaId peer) const {
  return admission_ == nullptr ? Bytes() : admission_->credentials_for(peer);
}

std::string PeerNetwork::objection_to(ReplicaId peer, uint64_t features, BytesView credentials) const {
  return admission_ == nullptr ? std::string() : admission_->objection_to(peer, features, credentials);
}

}  // namespace conclave::env
