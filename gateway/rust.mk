# The rules that the servers in Rust share; rust/ is their common crate. A product sets CARGO,
# LIBRARY (the crate under test) and CHECK_FLAGS, and includes this after common.mk.

.PHONY: lint variant

# Without the home of whoever builds in it, the program does not depend on who built it.
# Cargo builds again when the path of its folder changes, so a link to BIN is resolved.
cargo-flags = --quiet --locked --target-dir $(call quote,$(or $(realpath $(BIN)),$(BIN)))/$(PRODUCT)-build \
	--config $(call quote,build.rustflags=["--remap-path-prefix=$(or $(CARGO_HOME),$(HOME)/.cargo)=cargo"])
CARGO_FLAGS = $(cargo-flags) --manifest-path server/Cargo.toml
cargo-built = $(BIN)/$(PRODUCT)-build/release/$(PRODUCT)-server

server: | lacking ## build the server alone
	@$(call newer,$(cargo-built),server/src server/Cargo.toml server/Cargo.lock $(wildcard $(RIG)/gateway/rust/src))
	@$(call quote,$(CARGO)) build --release $(CARGO_FLAGS)
	@$(call rig-replace,$(cargo-built),$(BIN)/$(PRODUCT)-server)

check: | lacking ## the server's own tests
	@$(call quote,$(CARGO)) test $(CARGO_FLAGS) $(CHECK_FLAGS)

# With --release, clippy reuses the build scripts and macros that the server was built with.
lint: | lacking ## rustfmt and clippy, on the server and the common crate
	@for crate in server $(RIG)/gateway/rust; do \
	  $(call quote,$(CARGO)) fmt --check --manifest-path $$crate/Cargo.toml && \
	  $(call quote,$(CARGO)) clippy --release --all-targets $(cargo-flags) --manifest-path $$crate/Cargo.toml -- -D warnings || exit; \
	done

# variant builds the server with another version of LIBRARY, OF=VERSION or a folder that holds it,
# and says by which variable nodes are started with it.
VARIANT = $(call quote,$(BIN)/$(PRODUCT)-variant-$(AS))
variant-manifest = --manifest-path $(VARIANT)/$(PRODUCT)/server/Cargo.toml
variant: programs | lacking
	@exec >&2; rm -rf $(VARIANT) && mkdir -p $(VARIANT)/$(PRODUCT) $(VARIANT)/gateway && \
	cp -r server $(VARIANT)/$(PRODUCT) && cp -r $(RIG)/gateway/rust $(VARIANT)/gateway && chmod -R u+w $(VARIANT) && \
	if [ -d $(call quote,$(OF)) ]; then set -- --config $(call quote,patch.crates-io.$(LIBRARY).path="$(OF)"); \
	else $(call quote,$(CARGO)) add --quiet $(variant-manifest) $(call quote,$(LIBRARY)@=$(OF)); fi && \
	$(call quote,$(CARGO)) build --release --quiet $(variant-manifest) --target-dir $(VARIANT)/target "$$@"
	@echo SERVER_BIN=$(VARIANT)/target/release/$(PRODUCT)-server
