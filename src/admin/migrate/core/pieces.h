// A file as a sequence of pieces, decompressed if necessary. Blocking.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <zlib.h>

#include "base/bytes.h"
#include "base/result.h"
#include "env/files.h"
#include "wire/apache/data_files.h"

namespace conclave::migrate {

class Pieces {
 public:
  // `on_read` hears of every byte that is read.
  static Result<Pieces> open(env::Files& files, const std::string& name, wire::apache::Compression compression,
                             std::function<void(size_t bytes)> on_read);

  // Empty at the end. Errors: io; corrupt, of a packed file.
  Result<Bytes> next();

 private:
  struct EndInflate {
    void operator()(z_stream* stream) const {
      inflateEnd(stream);
      delete stream;
    }
  };

  // The next piece of the file as it is; empty at its end.
  Result<Bytes> read();
  Result<Bytes> unpack_gzip();
  Result<Bytes> unpack_snappy_blocks();

  std::unique_ptr<env::File> file_;
  std::function<void(size_t bytes)> on_read_;
  uint64_t offset_ = 0;
  wire::apache::Compression compression_ = wire::apache::Compression::none;
  Bytes packed_;                                  // what was read and is not unpacked yet
  std::unique_ptr<z_stream, EndInflate> stream_;  // of gzip; it points into `packed_`
  bool ended_ = false;                            // the stream of gzip
  bool begun_ = false;                            // the header of Snappy was read
};

}  // namespace conclave::migrate
