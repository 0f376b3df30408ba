#include "server/cell/told_figures.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "base/log.h"
#include "base/server_number.h"
#include "wire/peer/figure_messages.h"

namespace conclave::server {

using wire::peer::FiguresAsked;
using wire::peer::FiguresTold;

ToldFigures::ToldFigures(env::PeerNetwork& peers, Answer answer) : peers_(peers), answer_(std::move(answer)) {
  peers_.open(env::Channel::figures, this);
}

void ToldFigures::ask(ReplicaId peer, std::string_view what, Heard heard) {
  if (!peers_.connected(peer) || !tells(peer)) return;
  asked_[{peer, std::string(what.substr(0, what.find(' ')))}] = {.number = ++last_number_, .heard = std::move(heard)};
  peers_.send(peer, encode(FiguresAsked{.number = last_number_, .what = std::string(what)}), env::PeerLane::urgent);
}

void ToldFigures::on_peer_frame(ReplicaId from, BytesView frame) {
  const auto message = wire::peer::decode_figure_message(frame);
  if (!message) {
    log::warning("server", "cannot parse the metrics that a peer sent",
                 {{"peer", name_of(from)}, {"reason", message.error().message}});
    return;
  }
  if (const auto* const asked = std::get_if<FiguresAsked>(&*message)) {
    const OrderedJson json = answer_(asked->what);
    const std::string text =
        json.is_null() ? "" : json.dump(-1, ' ', /*ensure_ascii=*/false, OrderedJson::error_handler_t::replace);
    return peers_.send(from, encode(FiguresTold{.number = asked->number, .json = Bytes(text)}), env::PeerLane::urgent);
  }
  const auto& told = std::get<FiguresTold>(*message);
  const auto asked = std::ranges::find_if(
      asked_, [&](const auto& one) { return one.first.first == from && one.second.number == told.number; });
  if (asked == asked_.end()) return;
  const Heard heard = std::move(asked_.extract(asked).mapped().heard);
  const OrderedJson json = OrderedJson::parse(told.json, nullptr, /*allow_exceptions=*/false);
  if (json.is_object()) heard(from, json);
}

}  // namespace conclave::server
