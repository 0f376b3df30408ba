module example.com/load

go 1.19

require example.com/conclave v0.0.0

require google.golang.org/protobuf v1.28.1 // indirect

replace example.com/conclave => ../../../clients/go
