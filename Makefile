# `make quickstart` and `make test` also install and build what they need.
.PHONY: setup build release quick-build test check soak reference lint format quickstart quickstart-stop bench clean install \
	uninstall dist package test-package test-release monkey image build-tests build-bench typecheck
SHELL := /bin/bash
SWIFT := swift
PREFIX ?= /usr/local
DESTDIR ?=
BUILT ?= .build/release/lodestone
PACKAGES ?= .build/packages
DIST ?= .build/dist
IMAGE ?= localhost/lodestone
ENGINE ?= $(if $(shell command -v podman),podman,docker)
ROOT = $(DESTDIR)$(PREFIX)
INSTALLED = $(ROOT)/bin/lodestone $(ROOT)/bin/kubectl-lodestone $(ROOT)/bin/kubectl_complete-lodestone \
	$(ROOT)/share/man/man1/lodestone.1 $(ROOT)/share/bash-completion/completions/lodestone \
	$(ROOT)/share/zsh/site-functions/_lodestone $(ROOT)/share/fish/vendor_completions.d/lodestone.fish \
	$(ROOT)/lib/systemd/system/lodestone.service $(ROOT)/lib/systemd/system/lodestone-host.service
# Settings are in /etc if PREFIX is /usr or /usr/local, otherwise below PREFIX.
SETTINGS = $(if $(filter /usr /usr/local,$(PREFIX)),,$(PREFIX))/etc/lodestone
# Debug information makes a build slower; DEBUG_INFO=dwarf adds it.
export DEBUG_INFO ?= none
STRICT = --explicit-target-dependency-import-check error --disable-index-store -debug-info-format $(DEBUG_INFO)
export SWIFT_BACKTRACE := enable=no

setup:
	@scripts/setup

build: setup
	$(SWIFT) build $(STRICT)

# The compiler says twice for each module that it compiles the module as a whole.
build-tests:
	@set -o pipefail; $(SWIFT) build --build-tests -q $(STRICT) 2>&1 | sed -Eu '/^(warning|remark): .*whole.module.optimization/d'

typecheck:
	@scripts/typecheck

# Both write .build/release/lodestone. The quick build optimises only what touches every byte of a backup, and keeps its
# objects in a directory of its own.
RELEASE = LODESTONE_COMMIT=$$(scripts/source-commit) $(SWIFT) build $(STRICT) -c release --static-swift-stdlib
release:
	@scripts/setup --run
	LODESTONE_BUILD=full $(RELEASE) --product lodestone

build-bench:
	LODESTONE_BUILD=full $(RELEASE) --product lodestone-bench

quick-build:
	@scripts/setup --run
	LODESTONE_BUILD=quick $(RELEASE) --product lodestone --scratch-path .build/quick
	@place=$$(readlink .build/quick/release); install -D .build/quick/release/lodestone .build/$$place/lodestone && \
		ln -sfn $$place .build/release

test: setup
	@scripts/test

# All end-to-end tests, with the optimised build.
test-release: setup release
	@scripts/code-sizes release
	@LODESTONE_OPTIMISED=$(BUILT) scripts/test --filter '^EndToEndTests\.'

# The checks to run before each commit.
check: setup
	@scripts/lint --changed
	@scripts/test quick

# Writes the generated pages of docs/, which a test compares with the code.
reference: build
	@scripts/reference .build/debug/lodestone

# The year of skipped time needs the optimised build.
soak: setup release
	@scripts/soak

# Random lives of the optimised build, as root. MONKEY has options, such as --seeds 1-200.
monkey: setup release
	@scripts/fetch-companions
	@scripts/monkey $(MONKEY)

lint: setup
	@scripts/lint

format:
	$(SWIFT) format --in-place --parallel --recursive Package.swift Sources Tests Benchmarks

quickstart:
	@scripts/quickstart

quickstart-stop:
	@scripts/quickstart-stop

bench:
	@scripts/setup --bench
	@scripts/fetch-companions
	@scripts/bench
	@Benchmarks/everyday.py $(BUILT) --etcd "$$(scripts/find-etcd 3.5.30)" --kubectl .build-companions/kubectl-1.33/kubectl
	@Benchmarks/folder.py $(BUILT) --etcd "$$(scripts/find-etcd 3.5.30)" --kubectl .build-companions/kubectl-1.33/kubectl
	@scripts/bench realistic --etcd 3.5.30 --clusters 600 --window 600
	@for clusters in 1000 10000; do scripts/bench fleet --etcd 3.5.30 --clusters $$clusters --window 300 || exit; done
	@scripts/bench snapshot restore migrate exact --etcd 3.5.30 --brief --keys 360000
	@scripts/bench snapshot restore migrate --etcd 3.5.30 --brief --keys 3600000 --rounds 1
	@scripts/bench harm --etcd 3.5.30 --window 15
	@Benchmarks/disk.py $(BUILT) .build

# PREFIX is the place, DESTDIR a directory in front of it for packages, BUILT an existing executable to install. Without
# BUILT the program is built, unless it already is a full build of this commit: root may have no compiler on its PATH.
install:
ifeq ($(origin BUILT),file)
	@built=$$($(BUILT) version --client -o json 2>/dev/null); \
		[[ $$built == *"\"$$(scripts/source-commit)\""* && $$built != *clientBuild* ]] || $(MAKE) release
endif
	install -D -m 755 $(BUILT) $(ROOT)/bin/lodestone
	! command -v strip >/dev/null || strip $(ROOT)/bin/lodestone
	ln -sf lodestone $(ROOT)/bin/kubectl-lodestone
	ln -sf lodestone $(ROOT)/bin/kubectl_complete-lodestone
	install -d $(ROOT)/share/man/man1 $(ROOT)/share/bash-completion/completions $(ROOT)/share/zsh/site-functions \
		$(ROOT)/share/fish/vendor_completions.d $(ROOT)/lib/systemd/system
	$(BUILT) help --man > $(ROOT)/share/man/man1/lodestone.1
	$(BUILT) completion bash > $(ROOT)/share/bash-completion/completions/lodestone
	$(BUILT) completion zsh > $(ROOT)/share/zsh/site-functions/_lodestone
	$(BUILT) completion fish > $(ROOT)/share/fish/vendor_completions.d/lodestone.fish
	@for unit in lodestone lodestone-host; do \
		sed 's|/usr/local/bin/lodestone|$(PREFIX)/bin/lodestone|; s|/etc/lodestone|$(SETTINGS)|' \
			manifests/systemd/$$unit.service > $(ROOT)/lib/systemd/system/$$unit.service; \
	done
	@for file in controller.env host.env; do [ -e $(DESTDIR)$(SETTINGS)/$$file ] || \
		install -D -m 644 manifests/systemd/$$file $(DESTDIR)$(SETTINGS)/$$file; done
	@[ -n "$(DESTDIR)" ] || [ "$$(id -u)" -ne 0 ] || manifests/systemd/service-user

# Keeps data, kubeconfigs, running services and changed settings.
uninstall:
	rm -f $(INSTALLED)
	@for file in controller.env host.env; do ! cmp -s manifests/systemd/$$file $(DESTDIR)$(SETTINGS)/$$file || \
		rm -f $(DESTDIR)$(SETTINGS)/$$file; done

# The portable archive with its bill of materials, the Debian package, the chart and SHA256SUMS, in DIST.
dist:
	@scripts/dist $(DIST)

# lodestone_VERSION_ARCH.deb and its symbols, in PACKAGES.
package:
	@scripts/package $(PACKAGES)

# The container image IMAGE, on this machine's Debian release or on BASE. BUILT is an existing executable to use.
image: $(if $(filter file,$(origin BUILT)),release)
	install -D -s $(BUILT) .build/image/lodestone
	$(ENGINE) build -f packaging/Containerfile -t $(IMAGE) \
		--build-arg BASE=$(or $(BASE),debian:$$(. /etc/os-release; echo $$VERSION_CODENAME)-slim) .build/image

test-package:
	@scripts/test-package

clean:
	rm -rf .build
