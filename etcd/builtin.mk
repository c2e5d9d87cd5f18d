# Declares etcd as a built-in product; see ../docs/adding-a-product.md.
class := system
order := 65
takes := PROFILE SNAPSHOT_EVERY PORT PEER_PORT STOCK ENDPOINTS CACERT CERT KEY LOGIN MONITOR_AT

build.ETCD_VERSION := text | @clustered | | release of the server to build and run, such as v3.7.5
build.ETCD_SERVER := path | @clustered | | a server binary to run instead of building one
