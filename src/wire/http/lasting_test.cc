#include "wire/http/lasting.h"

#include <gtest/gtest.h>

#include "wire/http/message.h"

namespace conclave::http {
namespace lasting_test {

// "[path]body." for each request, and "!" where the reader refuses.
std::string told(BytesView text, size_t step) {
  using enum RequestReader::Got;
  RequestReader reader;
  std::string unread, out;
  for (; !text.empty(); text.remove_prefix(std::min(step, text.size()))) {
    BytesView in = unread.append(text.substr(0, step));
    for (auto piece = reader.next(&in); !piece || piece->got != nothing; piece = reader.next(&in)) {
      if (!piece) return out + "!";
      out += piece->got == head ? "[" + reader.head().path + "]" : piece->got == end ? "." : Bytes(piece->body);
    }
    unread = Bytes(in);
  }
  return out;
}

TEST(LastingTest, RequestsFollowEachOtherHoweverTheyAreCut) {
  const Bytes text =
      "POST /a?x HTTP/1.1\r\nContent-Length: 3\r\n\r\nabc\r\nGET /b HTTP/1.1\r\n\r\n"
      "POST /c HTTP/1.1\r\ntransfer-encoding: Chunked\r\n\r\n2;x=y\r\nde\r\n1\r\nf\r\n0\r\nTrailer: 1\r\n\r\n";
  for (size_t step = 1; step <= text.size(); ++step) EXPECT_EQ(told(text, step), "[/a]abc.[/b].[/c]def.") << step;
}

TEST(LastingTest, WhatOthersMightReadDifferentlyIsRefused) {
  const auto post = [](std::string_view rest) { return told("POST / HTTP/1.1\r\n" + Bytes(rest), 1000); };
  EXPECT_EQ(post("Content-Length: 1\r\nTransfer-Encoding: chunked\r\n\r\n"), "!");
  EXPECT_EQ(post("Content-Length: 1\r\nContent-Length: 2\r\n\r\n"), "!");
  EXPECT_EQ(post("Transfer-Encoding: chunked\r\nTransfer-Encoding: gzip\r\n\r\n"), "!");
  EXPECT_EQ(post("Transfer-Encoding: gzip\r\n\r\n"), "!");
  EXPECT_EQ(post("Content-Length: -1\r\n\r\n"), "!");
  EXPECT_EQ(post("Transfer-Encoding: chunked\r\n\r\n1\r\nab\r\n"), "[/]a!");
  EXPECT_EQ(post("Transfer-Encoding: chunked\r\n\r\n" + Bytes(kHeadBytesMax + 1, '0')), "[/]!");
  EXPECT_EQ(post("X: " + Bytes(kHeadBytesMax + 1, 'x')), "!");
}

}  // namespace lasting_test
}  // namespace conclave::http
