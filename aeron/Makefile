# Aeron Cluster: servers in Java, and a client in Go with a media driver beside it.
# ../common.mk explains the variables and has the commands, such as up, client and stop.

PRODUCT := aeron
FIXED_MEMBERS := 1
PROGRAMS := bin/aeron-model
# The client waits for the JIT compiler itself. This is the warm-up of the connection that it then measures.
COLD = 6s
# rules/rules.go has the limits, and replaces {derived} with the defaults of DRIVER_PROFILE and PIN_CPUS.
rig-rules := aeron

# --- Options ---

# Node i has the 100 ports from BASE_PORT + 100 x (i-1) on its own address.
BASE_PORT ?= 9000
# 0: threads without work sleep for IDLE_NS. 1: every thread spins, on a core of its own.
# By default a node spins if it has four physical cores or more.
SPIN_IDLE ?=
# The only node that may lead, from 1. It removes failover.
APPOINTED_LEADER ?=
# Bytes: the largest datagram, and a term of the log (by default 16m; stock 64m).
# Only loopback is known to carry more than an Ethernet frame.
# In place of loopback's default, a client uses the MTU of the nodes, which may have another profile.
ifeq ($(origin MTU),undefined)
client-mtu = $(MTU:$(loopback-mtu)=auto)
endif
MTU ?= $(if $(rig-stock)$(EMULATION)$(filter-out local,$(TRANSPORT) $(TOPOLOGY)),1408,$(loopback-mtu))
loopback-mtu := 8192
TERM_LENGTH ?=
# invoker, shared, shared-network or dedicated; by default what suits SPIN_IDLE.
THREADING ?=
# Nanoseconds that an idle thread sleeps at first and at most, in a node and in the client's driver.
IDLE_NS ?=
MAX_IDLE_NS ?=
# none, auto or six CPUs for the spinning threads.
PIN_CPUS ?=
# Room for the recorded log that a node wants free at start.
LOG_SPACE ?= 512m
JAVA ?= java
# The word auto stands for the options that the launcher, server/jvm.sh, chooses on each host.
JAVA_OPTS ?= $(if $(rig-stock),,auto) -XX:-UsePerfData

# --- Starting a node ---

jar = $(BIN)/aeron-server$(rig-suffix).jar
SERVER_JAR = $(jar)
LAUNCHER = $(BIN)/aeron-jvm
SERVER_FILES = $(SERVER_JAR) $(LAUNCHER)
MEMORY := /dev/shm/raftrig-aeron
LEFT := $(MEMORY)/node{id}

JVM = $(if $(filter auto,$(JAVA_OPTS)),$(LAUNCHER)) \
	$(call quote,$(JAVA)) $(call split,$(filter-out auto,$(JAVA_OPTS)))

thread-flags = $(call long-flag,idle-ns,IDLE_NS) $(call long-flag,max-idle-ns,MAX_IDLE_NS) \
	$(call long-flag,pin-cpus,PIN_CPUS)

SERVER_CMD = $(JVM) -jar $(SERVER_JAR) --id {id} --addr {addr} --peers {peers} --dir $(LEFT) \
	$(call long-flag,base-port,BASE_PORT) \
	--cores {cores} {derived} \
	$(if $(SPIN_IDLE),--spin $(call boolean,SPIN_IDLE)) \
	$(call long-flag,appointed-leader,APPOINTED_LEADER) \
	$(call long-flag,mtu,MTU) \
	$(call long-flag,term-length,TERM_LENGTH) \
	$(call long-flag,threading,THREADING) \
	$(thread-flags) \
	$(call long-flag,log-space,LOG_SPACE) \
	$(if $(rig-stock),--profile stock) \
	$(NODE_FLAGS) $(call split,$(SERVER_FLAGS))

START_NOTE = $(if $(APPOINTED_LEADER),APPOINTED_LEADER=$(APPOINTED_LEADER): no other node takes over when it fails)

# --- The client, and its media driver, which starts and stops with the nodes ---

DRIVER_DIR := $(MEMORY)/{client}
CLIENT_FILES = $(CLIENT_BIN) $(SERVER_FILES)
CLIENT_FLAGS = -base-port $(call quote,$(BASE_PORT)) -aeron-dir $(DRIVER_DIR) \
	-mtu $(call quote,$(or $(client-mtu),$(MTU)))

BESIDE := aeron-driver
BESIDE_LEFT = {root}/run/$(BESIDE) $(DRIVER_DIR)
BESIDE_CMD = $(JVM) -jar $(SERVER_JAR) driver --dir $(DRIVER_DIR) --cores {cores} {derived} \
	$(call long-flag,profile,DRIVER_PROFILE) \
	$(thread-flags) \
	--mtu $(call quote,$(MTU)) \
	-- $(wait-for-driver)
wait-for-driver = timeout 20 sh -c 'until grep -q "aeron driver ready" "$$0"; do sleep 0.1; done' {dir}.log

# --- Building the server ---

MISSING = $(or \
	$(call rig-need-command,$(JAVA),a JDK 25), \
	$(call rig-need-command,mvn,Maven 3.10))

include ../common.mk

.PHONY: variant calibrate java-client driver driver-stop driver-log driver-clean provision

# MVN,NAME runs Maven with its output in bin/aeron-NAME.
MVN = mvn -B -ntp -f server/pom.xml -DoutputFolder=$(BIN)/aeron-$(1)
# package,NAME[,VERSION] builds the jar there, by default with the Aeron version of pom.xml.
# It compiles no tests, because one uses internals of that version.
package = $(call MVN,$(call quote,$(1))) -q -Dmaven.test.skip=true \
	$(if $(2),$(call quote,-Daeron.version=$(2))) package >&2
# Each release has its own folder, because compiled classes keep its constants, such as its version.
build-folder = build-$(or $(rig-version),$(rig-default-version))
# Make checks the sources, because Maven takes seconds to find that there is nothing to do.
sources := server/pom.xml server/src/main $(wildcard ../gateway/java/src/main/java/raftrig/gateway/Jit.java)

server: $(jar) $(LAUNCHER) ## build bin/aeron-server.jar and its launcher alone
$(LAUNCHER): server/jvm.sh $(call rig-if-changed,$(LAUNCHER),server/jvm.sh)
	@$(rig-install-script)
$(jar): $(call rig-if-changed,$(jar),$(sources)) | lacking
	@$(rig-build-server) jar $@ $(BIN)/aeron-$(build-folder)/aeron-server.jar $(sources) \
	  -- $(call package,$(build-folder),$(rig-version))

check: | lacking ## the server's own tests
	@$(call MVN,check) test

# For ab, variant builds with the Aeron version OF, and prints the option that selects the result.
variant-folder = $(call quote,$(BIN)/aeron-variant-$(AS))
variant: programs | lacking
	@rm -rf $(variant-folder)
	@$(call package,variant-$(AS),$(OF:v%=%))
	@echo SERVER_JAR=$(variant-folder)/aeron-server.jar

# --- Further commands ---

java-client: server ## run the Java reference client; THREADS=100 SIZE=64, BENCH_FLAGS
	@$(JVM) --add-opens java.base/jdk.internal.misc=ALL-UNNAMED \
	  --add-opens java.base/java.util.zip=ALL-UNNAMED -cp $(SERVER_JAR) bench/ClosedLoop.java \
	  --hosts "$$($(FLEET) hosts -product $(PRODUCT) -private)" --base-port $(call quote,$(BASE_PORT)) \
	  $(call long-flag,outstanding,THREADS) $(call long-flag,size,SIZE) $(call split,$(BENCH_FLAGS))

# calibrate starts its own cluster, because it first measures the hosts while they are idle.
# The model's default is a network's MTU.
calibrate: loopback-mtu := 1408
calibrate: push ## measure S and C of the capacity model on the nodes' hosts, for bin/aeron-model; REPEATS=5, and knobs of start and client
	@$(FLEET) push -product $(PRODUCT) -nodes all $(BIN)/aeron-model
	@cd $(ROOT) && exec $(BIN)/aeron-model calibrate -base-port $(call quote,$(BASE_PORT)) -mtu $(call quote,$(MTU)) \
	  $(call flag,runs,REPEATS) -- $(call knobs,$(filter-out OUT MEASURE WARMUP,$(RUN_KNOBS)) FLAGS MTU)

driver: build ## start the client's media driver, unless it runs
	@$(call rig-step,beside-start)
driver-stop: rig-tools ## stop the client's media driver
	@$(call rig-step,beside-stop)
driver-log: rig-tools ## print the end of the media driver's log
	@$(call rig-step,beside-logs)
driver-clean: driver-stop
	@$(FLEET) exec -product $(BESIDE) -nodes client -- rm -rf $(BESIDE_LEFT)

# The low-latency settings require room for socket buffers of 2 MiB.
SYSCTL := net.core.rmem_max=4194304 net.core.wmem_max=4194304
# The hosts get the text of provision.sh, with SYSCTL as its arguments.
PROVISION = set -- $(SYSCTL); $(file <provision.sh)
provision: export script = $(PROVISION)
provision: $(FLEET) ## install a JVM and set socket buffers on a fleet's hosts; locally, only print what is needed
ifeq ($(or $(TRANSPORT),local),local)
	@echo "this host is left as it is; DRIVER_PROFILE=low-latency and SPIN_IDLE=1 need, as root:" \
	  "sysctl -w $(SYSCTL)"
	@echo "it has: $$(sysctl net.core.rmem_max net.core.wmem_max | tr -d ' ' | tr '\n' ' ')"
	@$(if $(MISSING),echo $(call quote,$(MISSING)),$(call quote,$(JAVA)) -version 2>&1 | head -1)
else
	@$(FLEET) exec $(FLEET_FLAGS) -timeout 15m -- sudo sh -c "$$script"
endif
