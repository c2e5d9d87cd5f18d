# Aeron Cluster. The variables, and what only Aeron needs: a media driver beside the
# client, and a JVM and socket buffers on the hosts of a fleet. The verbs are in
# ../common.mk.

PRODUCT := aeron
FIXED_MEMBERS := 1
# Node i has the 100 ports from BASE_PORT + 100 x (i-1) on its own address.
BASE_PORT ?= 9000
# 0: threads without work sleep 50 us. 1: every thread spins, on a core of its own.
# By default a node spins if it has four physical cores or more.
SPIN_IDLE ?=
# The only node that may lead, from 1. It removes failover.
APPOINTED_LEADER ?=
# Bytes: the largest datagram, and a term of the log (by default 16m; stock 64m).
MTU ?= 1408
TERM_LENGTH ?=
# shared, shared-network or dedicated; by default what suits SPIN_IDLE.
THREADING ?=
# Room for the recorded log that a node wants free at start.
LOG_SPACE ?= 512m
stock = $(filter stock,$(rig-profile))
# The default buffers and LOG_SPACE. A node checks other sizes itself.
SHM_MIB = $(if $(TERM_LENGTH)$(SERVER_FLAGS),,$(if $(stock),704,272)/node $(if $(filter-out memory,$(DURABLE))$(filter-out 512m,$(LOG_SPACE)),,512/node))
# stock, laptop, shared-spin or low-latency: the media driver beside the client.
DRIVER_PROFILE ?= $(if $(SPIN_IDLE),$(if $(call on,SPIN_IDLE),low-latency,laptop),$(stock))
# The stock window holds 1,024 requests of 64 B, and reopens after two round trips.
WINDOW_WRITES = $(if $(stock),512)
WINDOW_SETTINGS := aeron.rcv.initial.window.length (128 KiB) and the socket buffers

JAVA ?= java
# The word auto stands for the options that server/jvm.sh chooses on each host.
JAVA_OPTS ?= $(if $(stock),,auto) -XX:-UsePerfData
auto = $(filter auto,$(JAVA_OPTS))
# The client waits for the JIT compiler itself. This is the warm-up of the connection that it then measures.
COLD = 6s
MEMORY := /dev/shm/raftrig-aeron
LEFT := $(MEMORY)/node{id}
DRIVER_DIR := $(MEMORY)/{client}
jar = $(BIN)/aeron-server$(rig-suffix).jar
SERVER_JAR = $(jar)
LAUNCHER = $(BIN)/aeron-jvm
SERVER_FILES = $(SERVER_JAR) $(LAUNCHER)
CLIENT_FILES = $(CLIENT_BIN) $(SERVER_FILES)

PROGRAMS := bin/aeron-model
no-command = $(if $(shell command -v $(call quote,$(1)) 2>/dev/null),,$(1) is not on the PATH: install Debian's $(2))
MISSING = $(or $(call no-command,$(JAVA),openjdk-17-jdk-headless),$(call no-command,mvn,maven))

JVM = $(if $(auto),$(LAUNCHER)) $(call quote,$(JAVA)) $(call split,$(filter-out auto,$(JAVA_OPTS)))
SERVER_CMD = $(JVM) -jar $(SERVER_JAR) --id {id} --addr {addr} --peers {peers} \
	--dir $(LEFT) $(call long-flag,base-port,BASE_PORT) --cores {cores} $(if $(SPIN_IDLE),--spin $(if $(call on,SPIN_IDLE),1,0)) \
	$(call long-flag,appointed-leader,APPOINTED_LEADER) $(call long-flag,mtu,MTU) $(call long-flag,term-length,TERM_LENGTH) \
	$(call long-flag,threading,THREADING) $(call long-flag,log-space,LOG_SPACE) $(call long-flag,profile,stock) $(NODE_FLAGS) $(call split,$(SERVER_FLAGS))
CLIENT_FLAGS = -base-port $(call quote,$(BASE_PORT)) -aeron-dir $(DRIVER_DIR) -mtu $(call quote,$(MTU))
START_NOTE = $(if $(APPOINTED_LEADER),APPOINTED_LEADER=$(APPOINTED_LEADER): no other node takes over when it fails)

# The client's media driver is started, found and stopped as a node is.
BESIDE := aeron-driver
BESIDE_CMD = $(JVM) -jar $(SERVER_JAR) driver --dir $(DRIVER_DIR) --cores {cores} $(call long-flag,profile,DRIVER_PROFILE) --mtu $(call quote,$(MTU)) \
	-- timeout 20 sh -c 'until grep -q "aeron driver ready" "$$0"; do sleep 0.1; done' {dir}.log
BESIDE_LEFT = {root}/run/$(BESIDE) $(DRIVER_DIR)

include ../common.mk

.PHONY: calibrate java-client driver driver-stop driver-log driver-clean provision

MVN = mvn -B -ntp -f server/pom.xml -DoutputFolder=$(BIN)/aeron-$(1)
# package,FOLDER[,VERSION] builds the jar there, by default with the Aeron version of pom.xml.
# It compiles no tests, because one uses internals of that version.
package = $(call MVN,$(call quote,$(1))) -q -Dmaven.test.skip=true $(if $(2),$(call quote,-Daeron.version=$(2))) package >&2
# Each release has its own folder, because compiled classes keep its constants, such as its version.
build-folder = build-$(or $(rig-version),$(rig-default-version))
# Maven takes seconds to find that there is nothing to do, so make decides, and find again after
# waiting for another build. The jar is moved into place, for a JVM that runs from it must not see it change.
server: $(jar) $(LAUNCHER) ## build bin/aeron-server.jar and its launcher alone
$(LAUNCHER): server/jvm.sh
	@$(call rig-ours,$@) && mkdir -p $(BIN) && cp $< $@.$$$$ && chmod +x $@.$$$$ && mv $@.$$$$ $@
$(jar): server/pom.xml $(wildcard ../gateway/java/src/main/java/raftrig/gateway/Jit.java) $(shell find server/src/main -type f) | lacking
	@$(call rig-lock,$(BIN)/aeron-$(build-folder)) && if [ -n "$$(find $^ -newer $@ 2>&1)" ]; then $(call rig-ours,$@) && $(BUILDING) && \
	$(call package,$(build-folder),$(rig-version)) && mv $(BIN)/aeron-$(build-folder)/aeron-server.jar $@; fi

check: | lacking ## the server's own tests
	@$(call MVN,check) test

java-client: server ## run the Java reference client; THREADS=100 SIZE=64, BENCH_FLAGS
	@$(JVM) --add-opens java.base/jdk.internal.misc=ALL-UNNAMED \
	  --add-opens java.base/java.util.zip=ALL-UNNAMED -cp $(SERVER_JAR) bench/ClosedLoop.java \
	  --hosts "$$($(FLEET) hosts -product $(PRODUCT) -private)" --base-port $(call quote,$(BASE_PORT)) \
	  $(call long-flag,outstanding,THREADS) $(call long-flag,size,SIZE) $(call split,$(BENCH_FLAGS))

# It starts a cluster of its own, for S wants hosts on which none runs.
calibrate: push ## measure S and C of the capacity model on the nodes' hosts, for bin/aeron-model; REPEATS=5, and knobs of start and client
	@$(FLEET) push -product $(PRODUCT) -nodes all $(BIN)/aeron-model
	@cd $(ROOT) && exec $(BIN)/aeron-model calibrate $(SWEEP_FLAGS) -base-port $(call quote,$(BASE_PORT)) -mtu $(call quote,$(MTU)) \
	  $(call flag,runs,REPEATS) -- $(call knobs,$(filter-out OUT MEASURE WARMUP,$(RUN_KNOBS)) FLAGS)

driver: build ## start the client's media driver, unless it runs
	@$(call rig-step,beside-start)
driver-stop: rig-tools ## stop the client's media driver
	@$(call rig-step,beside-stop)
driver-log: rig-tools ## print the end of the media driver's log
	@$(call rig-step,beside-logs)
driver-clean: driver-stop
	@$(FLEET) exec -product $(BESIDE) -nodes client -- rm -rf $(BESIDE_LEFT)

# What a host of a fleet needs: a JVM, and room for the socket buffers of the
# low-latency settings (2 MiB). Higher limits stay: records compare them.
SYSCTL := net.core.rmem_max=4194304 net.core.wmem_max=4194304
PROVISION = command -v java >/dev/null || { apt-get update -qq && \
	DEBIAN_FRONTEND=noninteractive apt-get install -y -qq openjdk-17-jre-headless; } && \
	for s in $(SYSCTL); do [ "$$(sysctl -n "$${s%=*}")" -ge "$${s\#*=}" ] || \
	{ echo "$$s" >>/etc/sysctl.d/60-raftrig-aeron.conf && sysctl -q -w "$$s"; } || exit; done
provision: $(FLEET) ## install a JVM and set socket buffers on a fleet's hosts; locally, only print what is needed
ifeq ($(or $(TRANSPORT),local),local)
	@echo "this host is left as it is; DRIVER_PROFILE=low-latency and SPIN_IDLE=1 need, as root: sysctl -w $(SYSCTL)"
	@echo "it has: $$(sysctl net.core.rmem_max net.core.wmem_max | tr -d ' ' | tr '\n' ' ')"
	@$(if $(MISSING),echo $(call quote,$(MISSING)),$(call quote,$(JAVA)) -version 2>&1 | head -1)
else
	@$(FLEET) exec $(FLEET_FLAGS) -timeout 15m -- sudo sh -c $(call quote,$(PROVISION))
endif

# variant builds the server with another version of Aeron, and says by which variable
# nodes are started with it. Classes from an earlier build would have that version's constants.
.PHONY: variant
variant: programs | lacking
	@rm -rf $(BIN)/aeron-$(call quote,variant-$(AS)) && $(call package,variant-$(AS),$(OF:v%=%))
	@echo SERVER_JAR=$(BIN)/aeron-$(call quote,variant-$(AS))/aeron-server.jar
