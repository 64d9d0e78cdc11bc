# What `sam build` runs for each function, in the repository's root. Only the first function of each kind compiles anything.
# For a stack with Architecture=x86_64, run `ARCHITECTURE=x86_64 sam build`.
ARCHITECTURE ?= arm64

# The function `prompts` shares the program of `generator`.
build-Prompts: build-Generator

build-Scorer:
	cargo xtask aws build --only scorer
	cp -R gpu-workers/function/. "$(ARTIFACTS_DIR)"

build-Chain build-Dispatch build-Gateway build-Generator build-Miner build-Sweeper build-Weights: build-%:
	cargo xtask aws build --only functions --architecture $(ARCHITECTURE)
	cp -R "target/lambda/$$(echo $* | tr '[:upper:]' '[:lower:]')/." "$(ARTIFACTS_DIR)"
