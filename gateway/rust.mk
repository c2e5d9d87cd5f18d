# The rules that the servers in Rust share; rust/ is their common crate. rust/README.md says how to use them.
#
# A release series with another API gets its own manifest and lock file for the same sources, as in
# openraft/server/0.9. SERVER_VERSION selects it, also for check; lint covers every series.

.PHONY: lint variant rig-build-tests

# Without the home of whoever builds in it, the program does not depend on who built it.
# Cargo builds again when the path of its folder changes, so a link to BIN is resolved.
cargo-into = --quiet --target-dir $(call quote,$(or $(realpath $(BIN)),$(BIN)))/$(1) \
	--config $(call quote,build.rustflags=["--remap-path-prefix=$(or $(CARGO_HOME),$(HOME)/.cargo)=cargo"])
cargo-flags = --locked $(call cargo-into,$(PRODUCT)-build)
CARGO_FLAGS = $(cargo-flags) --manifest-path $(call cargo-crate,$(rig-version))/Cargo.toml
cargo-built = $(BIN)/$(PRODUCT)-build$(if $(rig-version),$(rig-suffix)/target)/release/$(PRODUCT)-server
cargo-sources = server/src server/Cargo.toml server/Cargo.lock $(wildcard server/*.rs server/[0-9]*/Cargo.* $(addprefix $(RIG)/gateway/rust/,src Cargo.toml describe.rs))

# cargo-crate,VERSION is the folder with the manifest for that version of LIBRARY. A series with
# another API has its own, such as server/0.9.
cargo-crate = $(or $(filter server/$(basename $(1)),$(wildcard server/[0-9]*)),server)

# cargo-copy,FOLDER,CRATE,VERSION[,FLAGS] builds a copy of the sources in that folder of BIN, with
# that version of LIBRARY if one is given. The copy is kept while the sources are the same. It gets its
# own package version, because in a shared build-dir it would otherwise share the output of
# describe.rs with the original, and one of them would report the other's library.
cargo-copy = copy=$(call quote,$(BIN)/$(1)) && manifest=$$copy/$(PRODUCT)/$(2)/Cargo.toml && \
	sum=$$({ echo $(call quote,$(3) $(4)); find $(cargo-sources) -type f -exec cat {} +; } | cksum | tr ' ' -) && \
	{ [ -e "$$copy/$(PRODUCT)/$$sum" ] || { \
	  rm -rf "$$copy/$(PRODUCT)" "$$copy/gateway" && mkdir -p "$$copy/$(PRODUCT)" "$$copy/gateway" && \
	  cp -r server "$$copy/$(PRODUCT)" && cp -r $(RIG)/gateway/rust "$$copy/gateway" && chmod -R u+w "$$copy" && \
	  sed -i "0,/^version = .*/s//version = \"1.0.0-$$sum\"/" "$$manifest" && \
	  $(if $(3),$(call quote,$(CARGO)) add --quiet --manifest-path "$$manifest" $(call quote,$(LIBRARY)@=$(3)) &&) \
	  touch "$$copy/$(PRODUCT)/$$sum"; }; } && \
	$(call quote,$(CARGO)) build --release $(call cargo-into,$(call quote,$(1))/target) --manifest-path "$$manifest" $(4)

cargo-clean = $(call quote,$(CARGO)) clean --release $(CARGO_FLAGS)
cargo-build = if $(call rig-backdated,$(cargo-built),$(cargo-sources)); \
	then $(cargo-clean) --workspace && $(cargo-clean) --package gateway; fi && \
	$(call quote,$(CARGO)) build --release $(CARGO_FLAGS)

server: | lacking ## build the server alone
	@$(call newer,$(cargo-built),$(cargo-sources))
	@$(call rig-lock,$(BIN)/$(PRODUCT)-build$(rig-suffix)) && \
	$(if $(rig-version),$(call cargo-copy,$(PRODUCT)-build$(rig-suffix),$(call cargo-crate,$(rig-version)),$(rig-version)),$(cargo-build)) && \
	$(call rig-install,$(cargo-built),$(BIN)/$(PRODUCT)-server$(rig-suffix))

check: | lacking ## the server's own tests
	@$(call quote,$(CARGO)) test $(CARGO_FLAGS) $(CHECK_FLAGS)

rig-build-tests: | lacking
	@$(call quote,$(CARGO)) test --no-run $(CARGO_FLAGS) $(CHECK_FLAGS)
rig-prebuild: lint rig-build-tests

# With --release, clippy reuses the build scripts and macros that the server was built with. Tests
# always unwind, so with panic = "abort" it would check every dependency twice.
lint: | lacking ## rustfmt and clippy, on the server of each release series and the common crate
	@for crate in server $(wildcard server/[0-9]*) $(RIG)/gateway/rust; do \
	  $(call quote,$(CARGO)) fmt --check --manifest-path $$crate/Cargo.toml && \
	  $(call quote,$(CARGO)) clippy --release --config 'profile.release.panic="unwind"' --all-targets $(cargo-flags) \
	    --manifest-path $$crate/Cargo.toml -- -D warnings || exit; \
	done

# variant builds the server with another version of LIBRARY, OF=VERSION or a folder that holds it,
# and says by which variable nodes are started with it.
VARIANT = $(call quote,$(BIN)/$(PRODUCT)-variant-$(AS))
cargo-folder-version = $(shell $(call quote,$(CARGO)) metadata --no-deps --format-version 1 --manifest-path $(call quote,$(OF)/Cargo.toml) \
	2>/dev/null | sed -n 's/.*{"name":"$(LIBRARY)","version":"\([^"]*\)".*/\1/p')
cargo-variant-crate = $(call cargo-crate,$(or $(cargo-folder-version),$(OF:v%=%)))
variant: programs | lacking
	@exec >&2; rm -rf $(VARIANT) && if [ -d $(call quote,$(OF)) ]; \
	then $(call cargo-copy,$(PRODUCT)-variant-$(AS),$(cargo-variant-crate),,--config $(call quote,patch.crates-io.$(LIBRARY).path="$(OF)")); \
	else $(call cargo-copy,$(PRODUCT)-variant-$(AS),$(cargo-variant-crate),$(OF:v%=%)); fi
	@! grep -qsF '[[patch.unused]]' $(VARIANT)/$(PRODUCT)/$(cargo-variant-crate)/Cargo.lock || \
	{ echo $(call quote,$(OF): Cargo ignored this folder; give its $(LIBRARY) the version that $(PRODUCT)/$(cargo-variant-crate)/Cargo.toml names) >&2; exit 1; }
	@echo SERVER_BIN=$(VARIANT)/target/release/$(PRODUCT)-server
