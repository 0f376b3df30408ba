// For tests: a name server over the lock service's fake, and a second session that changes the zone.
#pragma once

#include <string>
#include <utility>

#include "client/chubby/fake.h"
#include "frontend/dns/testing/server.h"

namespace conclave::frontend::dns {

class ServerTest : public NameServerTest {
 protected:
  ServerTest() {
    directory("/dns");
    serve(service);
  }
  ~ServerTest() override { server.reset(); }
  void directory(const std::string& path) { make(path, {.creation = chubby::Creation::if_missing, .directory = true}); }
  void make(const std::string& path, chubby::OpenOptions open) {
    writer.open(path, std::move(open),
                [this](const chubby::Outcome<chubby::Opened>& opened) { writer.close(opened->handle, nullptr); });
    world.run_for(Duration::millis(1));
  }
  void put(const std::string& path, const std::string& text) {
    writer.open(path, {.mode = {.write = true}, .creation = chubby::Creation::if_missing},
                [this, text](const chubby::Outcome<chubby::Opened>& opened) {
                  writer.set_contents(opened->handle, text, {}, nullptr);
                  writer.close(opened->handle, nullptr);
                });
    world.run_for(Duration::millis(1));
  }
  void remove(const std::string& path) {
    writer.open(path, {.mode = {.write = true}}, [this](const chubby::Outcome<chubby::Opened>& opened) {
      writer.remove(opened->handle, nullptr);
      writer.close(opened->handle, nullptr);
    });
    world.run_for(Duration::millis(1));
  }

  chubby::FakeCell cell;
  chubby::Fake service{cell, world.host(1).env().executor};
  chubby::Fake writer{cell, world.client(3).env().executor};
};

}  // namespace conclave::frontend::dns
