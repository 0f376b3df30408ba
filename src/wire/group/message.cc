#include "wire/group/message.h"

#include <algorithm>
#include <array>
#include <fmt/format.h>
#include <span>
#include <type_traits>
#include <utility>

#include "group/member.h"
#include "group/record.h"

namespace conclave::wire::group {
namespace {

using namespace conclave::group;

// Blobs share the frame.
class SharedDecoder final : public Decoder {
 public:
  SharedDecoder(const std::shared_ptr<const Bytes>& bytes, size_t begin)
      : Decoder(BytesView(*bytes).substr(begin)), bytes_(bytes) {}

  Blob blob() {
    const BytesView part = this->bytes();
    if (part.size() > kMessageMax) fault();
    return part.empty() || !ok() ? Blob() : Blob(bytes_, part);
  }

 private:
  const std::shared_ptr<const Bytes>& bytes_;
};

// --- items: in the first byte the order, two bits of kNumberFollows and kHasNeeds, and the sender

constexpr uint8_t kNumberFollows = 4;  // the last one of this sender in the list
constexpr uint8_t kHasNeeds = 8;
constexpr int kSenderShift = 4;
constexpr uint8_t kOrderBits = 3;
constexpr size_t kItemBytesMin = 2;
static_assert(kMembersMax <= 16);

void put(Encoder& out, const Needs& needs) {
  out.varint(needs.order);
  out.varint(needs.numbers.size());
  for (const auto& [place, number] : needs.numbers) {
    out.u8(place);
    out.varint(number);
  }
}
void get(Decoder& in, Needs& needs) {
  needs.order = in.varint();
  const size_t count = in.count(2);
  if (count > kMembersMax) return in.fault();
  needs.numbers.resize(count);
  for (auto& [place, number] : needs.numbers) {
    place = in.u8();
    number = in.varint();
    if (place >= kMembersMax) in.fault();
  }
}

void put(Encoder& out, std::span<const Item> items) {
  out.varint(items.size());
  std::array<uint64_t, kMembersMax> last{};
  for (const Item& item : items) {
    const bool follows = item.number == last[item.sender] + 1;
    const bool has_needs = item.needs.order != 0 || !item.needs.numbers.empty();
    last[item.sender] = item.number;
    std::array<char, 1 + 2 * kVarintBytesMax> head;  // NOLINT(*-member-init): written before it is read
    char* end = head.data();
    *end++ = static_cast<char>(static_cast<uint8_t>(item.order) | (follows ? kNumberFollows : 0) |
                               (has_needs ? kHasNeeds : 0) | item.sender << kSenderShift);
    if (!follows) end = put_varint(end, item.number);
    if (!has_needs) end = put_varint(end, item.content.size());
    out.raw({head.data(), end});
    if (has_needs) {
      put(out, item.needs);
      out.varint(item.content.size());
    }
    out.raw(item.content.view());
  }
}
void get(SharedDecoder& in, std::vector<Item>& items) {
  const size_t count = in.count(kItemBytesMin);
  items.reserve(count);
  std::array<uint64_t, kMembersMax> last{};
  for (size_t i = 0; i < count && in.ok(); ++i) {
    Item& item = items.emplace_back();
    const uint8_t head = in.u8();
    item.sender = head >> kSenderShift;
    item.order = static_cast<Order>(head & kOrderBits);
    item.number = (head & kNumberFollows) != 0 ? last[item.sender] + 1 : in.varint();
    if (item.number == 0) in.fault();
    last[item.sender] = item.number;
    if ((head & kHasNeeds) != 0) get(in, item.needs);
    item.content = in.blob();
  }
}

// The items that the next piece has, list after list.
class Window {
 public:
  explicit Window(size_t written) : skip_(written) {}

  std::span<const Item> next(const std::vector<Item>& items) {
    const auto begin = items.begin() + static_cast<std::ptrdiff_t>(std::min(skip_, items.size()));
    skip_ -= static_cast<size_t>(begin - items.begin());
    auto end = begin;
    for (; end != items.end() && bytes_ < kPieceBytes; ++end) bytes_ += end->content.size() + kAroundContent;
    count_ += static_cast<size_t>(end - begin);
    return {begin, end};
  }
  size_t count() const { return count_; }
  // About what they take.
  size_t bytes() const { return bytes_; }

 private:
  static constexpr size_t kAroundContent = 8;
  size_t skip_;
  size_t bytes_ = 0;
  size_t count_ = 0;
};

// --- parts of messages

void put(Encoder& out, const Progress& progress) {
  Places places = 0;
  for (size_t place = 0; place < kMembersMax; ++place) {
    if (progress.numbers[place] != 0) places |= static_cast<Places>(1U << place);
  }
  out.fixed(places);
  for (const uint64_t number : progress.numbers) {
    if (number != 0) out.varint(number);
  }
  out.varint(progress.order);
}
void get(Decoder& in, Progress& progress) {
  const auto places = in.fixed<Places>();
  for (size_t place = 0; place < kMembersMax; ++place) {
    if ((places >> place & 1) != 0) progress.numbers[place] = in.varint();
  }
  progress.order = in.varint();
}

void put(Encoder& out, const Identity& who) {
  out.fixed(who.id.value);
  out.bytes(who.name);
  out.bytes(who.address);
}
void get(Decoder& in, Identity& who) {
  who.id = MemberId(in.fixed<uint64_t>());
  who.name = in.string();
  who.address = in.string();
  if (who.name.size() > kNameMax || who.address.size() > kNameMax) in.fault();
}

void put(Encoder& out, const std::vector<Listed>& list) {
  out.varint(list.size());
  for (const Listed& listed : list) {
    put(out, listed.who);
    out.varint(listed.number);
    out.varint(listed.since);
  }
}
void get(Decoder& in, std::vector<Listed>& list, size_t most) {
  constexpr size_t kListedBytesMin = 12;
  const size_t count = in.count(kListedBytesMin);
  if (count > most) return in.fault();
  list.resize(count);
  for (Listed& listed : list) {
    get(in, listed.who);
    listed.number = in.varint();
    listed.since = in.varint();
  }
}

// Without its key, which only the cell's file has.
void put(Encoder& out, const View& view) {
  out.varint(view.number);
  out.varint(view.order);
  put(out, view.members);
  put(out, view.former);
}
void get(Decoder& in, View& view) {
  view.number = in.varint();
  view.order = in.varint();
  get(in, view.members, kMembersMax);
  get(in, view.former, kFormerMax);
  if (view.number == 0) in.fault();
}

// What a Report has beside its numbers.
constexpr uint8_t kStopped = 1;
constexpr uint8_t kLeaves = 2;
constexpr uint8_t kHasNewcomer = 4;

void put(Encoder& out, const Report& report) {
  out.u8(static_cast<uint8_t>((report.stopped ? kStopped : 0) | (report.leaves ? kLeaves : 0) |
                              (report.newcomer ? kHasNewcomer : 0)));
  out.fixed(report.unheard);
  put(out, report.held);
  if (!report.newcomer) return;
  put(out, report.newcomer->who);
  put(out, report.newcomer->held);
}
void get(Decoder& in, Report& report) {
  const uint8_t flags = in.u8();
  report.stopped = (flags & kStopped) != 0;
  report.leaves = (flags & kLeaves) != 0;
  report.unheard = in.fixed<Places>();
  get(in, report.held);
  if ((flags & kHasNewcomer) == 0) return;
  report.newcomer.emplace();
  get(in, report.newcomer->who);
  get(in, report.newcomer->held);
}

// --- each message; its type is its place in Message

void put(Encoder& out, const Batch& batch, Written* written) {
  Window window(written->items);
  const auto direct = window.next(batch.direct);
  const auto handed = window.next(batch.handed);
  const auto ordered = window.next(batch.ordered);
  written->items += window.count();
  written->all = written->items == batch.direct.size() + batch.handed.size() + batch.ordered.size();
  const bool has_report = written->all && batch.report;

  out.out()->reserve(out.out()->size() + window.bytes() + 256);
  out.varint(batch.view);
  put(out, direct);
  put(out, handed);
  out.varint(batch.first + static_cast<size_t>(ordered.data() - batch.ordered.data()));
  put(out, ordered);
  out.boolean(has_report);
  if (has_report) put(out, *batch.report);
}
void get(SharedDecoder& in, Batch& batch) {
  batch.view = in.varint();
  get(in, batch.direct);
  get(in, batch.handed);
  batch.first = in.varint();
  get(in, batch.ordered);
  if (in.boolean()) get(in, batch.report.emplace());
}

void put(Encoder& out, const Passed& passed, Written* written) {
  Window window(written->items);
  const auto items = window.next(passed.items);
  written->items += window.count();
  written->all = written->items == passed.items.size();
  out.out()->reserve(out.out()->size() + window.bytes() + 256);
  put(out, items);
  put(out, passed.stable);
}
void get(SharedDecoder& in, Passed& passed) {
  get(in, passed.items);
  get(in, passed.stable);
}

void put(Encoder& out, const Began& began) {
  put(out, began.view);
}
void get(Decoder& in, Began& began) {
  get(in, began.view);
}

void put(Encoder& out, const Follow& follow) {
  put(out, follow.who);
}
void get(Decoder& in, Follow& follow) {
  get(in, follow.who);
}

void put(Encoder& out, const Begins& begins) {
  put(out, begins.view);
  put(out, begins.at);
}
void get(Decoder& in, Begins& begins) {
  get(in, begins.view);
  get(in, begins.at);
}

void put(Encoder& out, const Part& part) {
  out.boolean(part.last);
  out.bytes(part.bytes.view());
}
void get(SharedDecoder& in, Part& part) {
  part.last = in.boolean();
  part.bytes = in.blob();
}

void put(Encoder& out, const Holds& holds) {
  out.varint(holds.view);
  out.boolean(holds.ready);
  put(out, holds.held);
}
void get(Decoder& in, Holds& holds) {
  holds.view = in.varint();
  holds.ready = in.boolean();
  get(in, holds.held);
}

void put(Encoder& out, const Stretch& stretch) {
  out.varint(stretch.first);
  out.varint(stretch.messages.size());
  for (const Settled& message : stretch.messages) {
    out.fixed(message.sender.value);
    out.varint(message.view);
    out.bytes(message.content.view());
  }
}
void get(SharedDecoder& in, Stretch& stretch) {
  constexpr size_t kSettledBytesMin = 10;
  stretch.first = in.varint();
  const size_t count = in.count(kSettledBytesMin);
  if (stretch.first == 0) in.fault();
  stretch.messages.reserve(count);
  for (size_t i = 0; i < count && in.ok(); ++i) {
    Settled& message = stretch.messages.emplace_back();
    message.sender = MemberId(in.fixed<uint64_t>());
    message.view = in.varint();
    message.content = in.blob();
  }
}

void put(Encoder& out, const Complaint& complaint) {
  out.fixed(complaint.from.value);
  out.fixed(complaint.parent.value);
  out.varint(complaint.first);
  out.varint(complaint.last);
}
void get(Decoder& in, Complaint& complaint) {
  complaint.from = MemberId(in.fixed<uint64_t>());
  complaint.parent = MemberId(in.fixed<uint64_t>());
  complaint.first = in.varint();
  complaint.last = in.varint();
  if (complaint.first == 0) in.fault();
}

void put(Encoder& out, const Listen& listen) {
  put(out, listen.who);
  out.boolean(listen.by_datagrams);
  out.boolean(listen.has.has_value());
  if (listen.has) out.varint(*listen.has);
}
void get(Decoder& in, Listen& listen) {
  get(in, listen.who);
  listen.by_datagrams = in.boolean();
  if (in.boolean()) listen.has = in.varint();
}

void put(Encoder& out, const Full& full) {
  out.varint(full.children.size());
  for (const Identity& child : full.children) put(out, child);
}
void get(Decoder& in, Full& full) {
  constexpr size_t kIdentityBytesMin = 10;
  const size_t count = in.count(kIdentityBytesMin);
  for (size_t i = 0; i < count && in.ok(); ++i) get(in, full.children.emplace_back());
}

template <class M>
concept InPieces = std::is_same_v<M, Batch> || std::is_same_v<M, Passed>;

// Reads the message whose place in Message is `type`.
template <size_t... types>
bool read(SharedDecoder& in, size_t type, Message& message, std::index_sequence<types...>) {
  return ((type == types && (get(in, message.emplace<types>()), true)) || ...);
}

}  // namespace

void put(Encoder& out, const Message& message, Written* written) {
  out.u8(static_cast<uint8_t>(message.index()));
  std::visit(
      [&]<class M>(const M& one) {
        if constexpr (InPieces<M>) {
          put(out, one, written);
        } else {
          put(out, one);
          written->all = true;
        }
      },
      message);
}

Result<Message> get(const std::shared_ptr<const Bytes>& bytes, size_t begin) {
  SharedDecoder in(bytes, begin);
  const uint8_t type = in.u8();
  Result<Message> message(std::in_place);
  if (!read(in, type, *message, std::make_index_sequence<std::variant_size_v<Message>>())) {
    return fail(ErrorKind::corrupt, fmt::format("group message of unknown type {}", type));
  }
  if (!in.done()) return fail(ErrorKind::corrupt, fmt::format("malformed group message of type {}", type));
  return message;
}

}  // namespace conclave::wire::group
