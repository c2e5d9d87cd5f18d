# Macros for a product's own rules. common.mk includes this.

# --- Parts of MISSING. Each is empty if the host has what it names. ---

# rig-need-command,COMMAND,WHAT-TO-INSTALL
rig-need-command = $(if $(shell command -v $(call quote,$(1)) 2>/dev/null),,$(1) is not on the PATH: install $(2))
# rig-need-file,VARIABLE
rig-need-file = $(if $(wildcard $(call rig-from-root,$(1))),,$(1)=$($(1)): there is no such file)

# --- Running ---

# CLIENT runs the client on its host.
CLIENT = $(FLEET) client -product $(PRODUCT) $(1) -- $(CLIENT_BIN)
unexport CLIENT
# knobs,NAMES gives NAME=value for those that are set.
knobs = $(foreach v,$(1),$(call rig-knob,$(v)))
rig-knob = $(if $($(1)),$(call quote,$(1)=$($(1))))
RUN_KNOBS = $(shell $(CLIENT_BIN) knobs)
# rig-aside keeps a message out of the results of FORMAT=json.
rig-aside = $(if $(rig-json),>&2)

# --- Building ---

# newer,FILE,SOURCES announces a long build when a source is newer than FILE.
newer = [ -z "$$(find $(2) -type f -newer $(1) 2>&1)" ] || $(BUILDING)
BUILDING = echo "building the $(PRODUCT) server: the first time takes minutes" >&2

# Make, Cargo and CMake compare modification times, and so miss a file that is restored with an old one.
# rig-backdated,FILE,SOURCES succeeds if that has happened since FILE was built.
rig-backdated = [ -n "$$(find $(2) -cnewer $(1) ! -newer $(1) 2>/dev/null)" ]
# rig-if-changed,FILE,SOURCES is a prerequisite that outdates FILE after any change in SOURCES, also a removal.
rig-if-changed = $(if $(shell find $(2) -cnewer $(1) 2>/dev/null),rig-changed)
.PHONY: rig-changed

# rig-replace,FROM,TO moves a copy into place, so that nodes which run from TO do not see it change.
rig-replace = { cmp -s $(1) $(2) || { cp $(1) $(2).$$$$ && mv $(2).$$$$ $(2); }; }
# rig-install,FROM,TO does so for a program.
rig-install = { cmp -s $(1) $(2) || { $(call rig-ours,$(2)) && $(rig-replace); }; }
# rig-install-script is the recipe that does so for a rule's first prerequisite.
rig-install-script = $(call rig-ours,$@) && mkdir -p $(@D) && cp $< $@.$$$$ && chmod +x $@.$$$$ && mv $@.$$$$ $@
# rig-lock,FOLDER creates a folder and locks it until the shell ends.
rig-lock = mkdir -p $(1) && exec 9<$(1) && { ! command -v flock >/dev/null || flock 9; }

# The head of this script lists its commands.
rig-build-server = PRODUCT=$(PRODUCT) BIN=$(BIN) INSTALLED=$(INSTALLED) FLEET_ARCH=$(call quote,$(FLEET_ARCH)) \
	$(RIG)/scripts/build-server.sh

# release,PACKAGE,VERSION builds a released Go program as SERVER_BIN.
release = $(rig-build-server) release $(SERVER_BIN) $(1) $(call quote,$(2)) $(if $(OF),,$(rig-exact))
rig-exact = $(if $(rig-selected),exact)

# variant-of,PACKAGE,VARIABLE builds OF beside that, for ab: a version, or a folder with the
# sources. It prints the option VARIABLE, which selects that program.
variant-of = $(rig-build-server) release-variant $(SERVER_BIN) $(1) $(call quote,$(OF)) >&2 && \
	echo $(2)=$(SERVER_BIN) $(if $(rig-selected),SERVER_VERSION=)
variant: SERVER_BIN := $(BIN)/$(PRODUCT)-server-$(filter A B,$(AS))
