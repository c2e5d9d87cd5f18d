# The variables and rules that the libraries on the JVM share. A product sets PRODUCT, PORT,
# RAFT_PORT, LIBRARY_READS and its own flags in SERVER_FLAGS_OWN and java-flags before it includes this.
# Its server/pom.xml has the pom.xml of this folder as its parent.

java-dir := $(patsubst %/,%,$(dir $(lastword $(MAKEFILE_LIST))))
FRONTEND = common
APPLY_FRONTENDS ?= common

JAVA ?= java
# The word auto stands for the options that jvm.sh chooses on each host.
JAVA_OPTS ?= auto
java-auto = $(filter auto,$(JAVA_OPTS))
# The client waits for the JIT compiler itself. This is the warm-up of the connection that it then measures.
COLD = 6s

# Netty and protobuf use sun.misc.Unsafe. Without this option, the JVM warns at every start.
java-unsafe := --sun-misc-unsafe-memory-access=allow

java-jar = $(BIN)/$(PRODUCT)-server$(rig-suffix).jar
SERVER_JAR = $(java-jar)
java-launcher = $(BIN)/$(PRODUCT)-jvm
SERVER_FILES = $(SERVER_JAR) $(java-launcher)
JVM = $(if $(java-auto),$(java-launcher)) $(call quote,$(JAVA)) -XX:-UsePerfData -XX:+ExitOnOutOfMemoryError \
	$(java-unsafe) $(java-flags) $(call split,$(filter-out auto,$(JAVA_OPTS)))
SERVER_CMD = $(JVM) -jar $(SERVER_JAR) --id {id} --addr {addr} --port $(call quote,$(PORT)) --peers $(call quote,{peers:$(RAFT_PORT)}) \
	--cores {cores} --shared {shared} $(if $(filter-out memory,$(DURABLE)),,--memory {memory}) $(NODE_FLAGS) \
	$(call long-flag,profile,rig-profile) $(call long-flag,snapshot-threshold,SNAPSHOT_EVERY) \
	$(if $(call on,UNTIMED),$(if $(call rig-has-flag,log-level),,--log-level info)) $(SERVER_FLAGS_OWN) $(call split,$(SERVER_FLAGS))

# java-is-old,COMMAND succeeds for a release before 25. --full-version starts no JVM.
java-is-old = $(call quote,$(1)) --full-version 2>/dev/null | grep -Eq ' (1[0-9]|2[0-4])\b'
MISSING = $(or \
	$(call rig-need-command,$(JAVA),a JDK 25), \
	$(if $(shell $(call java-is-old,$(JAVA)) && echo old),$(JAVA) is older than Java 25: install a JDK 25), \
	$(call rig-need-command,javac,a JDK 25), \
	$(call rig-need-command,mvn,Maven 3.10))

include $(java-dir)/../../common.mk

.PHONY: null check-front provision variant

java-shared := $(shell find $(java-dir)/src/main -type f)
MVN = mvn -B -ntp -q -f server/pom.xml -DoutputFolder=$(BIN)/$(PRODUCT)-$(1)
# java-package,FOLDER[,VERSION] builds the jar there, by default with the library version of pom.xml.
java-package = $(call MVN,$(call quote,$(1))) $(if $(2),$(call quote,-Dlibrary.version=$(2))) package >&2
# Maven and javac end before the optimizing compiler pays off.
java-quick := -XX:TieredStopAtLevel=1 -XX:+UseSerialGC
export MAVEN_OPTS ?= $(java-quick) -Djansi.noreset=true

# Make checks the sources, because Maven takes seconds to find that there is nothing to do.
server: $(java-jar) $(java-launcher)
$(java-launcher): $(java-dir)/jvm.sh $(call rig-if-changed,$(java-launcher),$(java-dir)/jvm.sh)
	@$(rig-install-script)
java-sources := server/pom.xml server/src/main $(java-dir)/pom.xml $(java-dir)/src/main
$(java-jar): $(call rig-if-changed,$(java-jar),$(java-sources)) | lacking
	@$(rig-build-server) jar $@ $(BIN)/$(PRODUCT)-build$(rig-suffix)/server.jar $(java-sources) \
	  -- $(call java-package,build$(rig-suffix),$(rig-version))

# variant builds the server with another version of the library, and prints the variable that selects it.
# Classes from an earlier build would have that version's constants.
variant: programs | lacking
	@rm -rf $(BIN)/$(PRODUCT)-$(call quote,variant-$(AS)) && $(call java-package,variant-$(AS),$(OF:v%=%))
	@echo SERVER_JAR=$(BIN)/$(PRODUCT)-$(call quote,variant-$(AS))/server.jar

# The front end and its tests need only a JDK.
java-classes := $(BIN)/$(PRODUCT)-front
$(java-classes)/built: $(java-shared) $(wildcard $(java-dir)/src/test/java/raftrig/gateway/*.java)
	@rm -rf $(@D) && javac $(addprefix -J,$(java-quick)) --release 25 -proc:none -Xlint:all -Werror -d $(@D) $^ && touch $@

null: $(java-classes)/built $(java-launcher)
	@$(call rig-ours,$(BIN)/$(PRODUCT)-null)
	@printf '#!/bin/sh\nexec %s -cp %s raftrig.gateway.NullServer "$$@"\n' $(call quote,$(JVM)) $(java-classes) >$(BIN)/$(PRODUCT)-null
	@chmod +x $(BIN)/$(PRODUCT)-null

check-front: $(java-classes)/built
	@$(call quote,$(JAVA)) $(java-quick) -XX:-UsePerfData -cp $(java-classes) raftrig.gateway.Tests

# java-test,CLASSES compiles the product's server/tests against its server, and runs those classes.
java-test = javac $(addprefix -J,$(java-quick)) --release 25 -proc:none -Xlint:all -Werror -cp $(SERVER_JAR) -d $(BIN)/$(PRODUCT)-check server/tests/*.java \
	$(foreach class,$(1),&& $(call quote,$(JAVA)) $(java-quick) -XX:-UsePerfData $(java-unsafe) --enable-native-access=ALL-UNNAMED -Dorg.slf4j.simpleLogger.defaultLogLevel=error \
	-cp $(SERVER_JAR):$(BIN)/$(PRODUCT)-check $(class))

PROVISION = if ! command -v java >/dev/null || $(call java-is-old,java); then \
	apt-get update -qq && DEBIAN_FRONTEND=noninteractive apt-get install -y -qq openjdk-25-jre-headless; fi
provision: $(FLEET)
ifeq ($(or $(TRANSPORT),local),local)
	@$(if $(MISSING),echo $(call quote,$(MISSING)),$(call quote,$(JAVA)) -version 2>&1 | head -1)
else
	@$(FLEET) exec $(FLEET_FLAGS) -timeout 15m -- sudo sh -c $(call quote,$(PROVISION))
endif
