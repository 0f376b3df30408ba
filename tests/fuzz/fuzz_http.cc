// What comes to the agent's HTTP port, and what a service that it checks answers, in pieces: lines of a head put
// together, and bytes. What is whole stays the same, whatever follows; what is wrong stays wrong; what we write can be
// read.
#include <algorithm>
#include <array>
#include <string>

#include "input.h"
#include "wire/http/lasting.h"
#include "wire/http/message.h"

namespace conclave::fuzz {
namespace {

using namespace http;

constexpr size_t kBodyMax = 64;

Bytes head(Input& in) {
  constexpr std::array<std::string_view, 8> kFirst = {"GET / HTTP/1.1",        "PUT /v1/services/a/pass HTTP/1.0",
                                                      "GET /a?b=c&d HTTP/1.1", "GET http://a/ HTTP/1.1",
                                                      "HTTP/1.1 200 OK",       "HTTP/1.0 503 Busy",
                                                      "HTTP/1.1 99999999999",  "HTTP/2 200"};
  constexpr std::array<std::string_view, 12> kLines = {"Host: localhost:80",
                                                       "Host: a",
                                                       "Host : b",
                                                       "Content-Length: 3",
                                                       "Content-Length: 0",
                                                       "Content-Length: -1",
                                                       "content-length:99999999999999999999",
                                                       "Transfer-Encoding: chunked",
                                                       "Origin: http://a",
                                                       "Content-Type: text/x",
                                                       " folded: line",
                                                       "no colon"};
  Bytes out(in.flag() ? kFirst[in.below(kFirst.size())] : in.bytes());
  for (size_t lines = in.below(6); lines > 0; --lines) {
    out += "\r\n";
    out += in.below(4) == 0 ? in.bytes() : kLines[in.below(kLines.size())];
  }
  return out + "\r\n\r\n";
}

// `read` of ever more of `text`.
template <class Read>
void in_pieces(BytesView text, size_t step, const Read& read) {
  decltype(read(text)) before = std::nullopt;  // nothing: more has to come
  for (size_t size = 0;; size = std::min(size + step, text.size())) {
    const auto now = read(text.substr(0, size));
    if (before && *before) require(now && *now == *before, "what is whole stays the same");
    if (!before) require(!now, "what is wrong stays wrong");
    before = now;
    if (size == text.size()) return;
  }
}

// What a connection that stays makes of `text`, when that comes `step` bytes at a time.
Bytes pieces_of(BytesView text, size_t step) {
  RequestReader reader;
  Bytes unread, told;
  for (; !text.empty(); text.remove_prefix(std::min(step, text.size()))) {
    BytesView in = unread.append(text.substr(0, step));
    for (auto piece = reader.next(&in); !piece || piece->got != RequestReader::Got::nothing; piece = reader.next(&in)) {
      if (!piece) return told + "\nrefused";
      told += piece->got == RequestReader::Got::head ? reader.head().path : Bytes(piece->body);
      if (piece->got == RequestReader::Got::end) told += "\nend";
    }
    unread = Bytes(in);
  }
  return told;
}

}  // namespace
}  // namespace conclave::fuzz

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace conclave;
  using namespace conclave::fuzz;
  Input in(data, size);
  const size_t step = 1 + in.below(64);
  Bytes text = in.flag() ? head(in) : Bytes();
  text += in.take_rest();

  in_pieces(text, step, [](BytesView received) {
    auto request = read_request(received, kBodyMax);
    if (request && *request && (*request)->awaits_continue) request->reset();  // Its body has yet to come.
    return request;
  });
  in_pieces(text, step, [](BytesView received) { return read_response(received, false, false); });
  require(pieces_of(text, step) == pieces_of(text, text.size() + 1), "requests that follow each other read alike");
  const auto response = read_response(text, true);
  require(!response || *response, "where nothing more comes there is an answer or an error");
  if (!response) return 0;
  const Response again{.status = (*response)->status, .type = "text/x", .body = (*response)->body};
  const auto read = read_response(write_response(again, true), false);
  require(read && *read && **read == again, "what we answer can be read");
  return 0;
}
