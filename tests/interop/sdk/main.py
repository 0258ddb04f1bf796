# SPDX-License-Identifier: Apache-2.0
"""Tests one client package against three nodes: main.py LANGUAGE BUILD [CASE...]

The package is built and installed outside the checkout, by the commands of docs/sdk.md.
SOUK_PACKAGES names a directory that already has it.
"""
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import textwrap
import time
import traceback

HERE = pathlib.Path(__file__).resolve().parent
TOP = HERE.parents[2]
CHECKOUT_LINES_MAX = 12
# For each language: its heading in the manual, the example, a probe of its toolchain, and how its
# driver is built and run in the example's directory.
LANGUAGES = {
    "python": ("Python", "shop.py", "python3 -c 'import ensurepip'",
               'cp "$DRIVERS"/*.py .', "venv/bin/python driver.py"),
    "typescript": ("TypeScript", "shop.ts", "node -e 'process.exit(+(parseInt(process.versions.node) < 20))'",
                   'cp "$DRIVERS/driver.ts" . && npx tsc', "node driver.js"),
    "go": ("Go", "shop.go", f"go -C '{TOP}/client/sdk/go' list -m",
           'mkdir cmd && cp "$DRIVERS/driver.go" cmd && go build -o driver ./cmd', "./driver"),
    "java": ("Java", "src/main/java/Shop.java", "command -v mvn javac",
             ('mvn -B -q -f "$DRIVERS/pom.xml" dependency:copy-dependencies -DoutputDirectory="$PWD/json" && '
              'javac -cp "target/dependency/*:json/*" -d . "$DRIVERS/Driver.java"'),
             "java -XX:TieredStopAtLevel=1 -cp .:target/dependency/*:json/* Driver"),
}


def blocks(heading, kind):
    manual = (TOP / "docs/sdk.md").read_text()
    section = re.search(rf"^## {heading}\n(.*?)(?=^## )", manual, re.MULTILINE | re.DOTALL)[1]
    return re.findall(rf"^```{kind}\n(.*?)^```", section, re.MULTILINE | re.DOTALL)


def shell(script, directory, **variables):
    return subprocess.run(["bash", "-ec", script], cwd=directory, env=os.environ | variables,
                          stdout=subprocess.PIPE, text=True, check=True).stdout


def check_samples(language):
    heading, example = LANGUAGES[language][:2]
    source = (TOP / "client/examples" / language / example).read_text()
    checkout, warehouse = blocks(heading, language)
    for sample in (checkout, warehouse):
        indented = (textwrap.indent(sample, indent) for indent in ("\t", "  ", "    "))
        assert any(each in source for each in indented), f"{example} lacks this sample:\n{sample}"
    assert checkout.count("\n") <= CHECKOUT_LINES_MAX
    print(f"ok - the manual's samples are those of {example}, with a short checkout", flush=True)


def run_samples(language, project, packages, cluster):
    [commands], [setup] = blocks(LANGUAGES[language][0], "sh"), blocks("Building a package", "console")
    variables = {"PACKAGES": str(packages), "SOUK_ADDRESS": cluster.addresses}
    shell("\n".join(re.findall(r"^\$ (.*)", setup, re.MULTILINE)), project,
          PATH=f"{cluster.bin}:{os.environ['PATH']}", **variables)
    output = shell(commands, project, **variables)
    assert re.search(r"committed [0-9a-f-]+\nberlin has 12\nresume after \S+\nonly 12 left\n$", output), output
    assert cluster.level("MUG")["committed"] == "2"
    print("ok - the installed package runs the samples", flush=True)


def main(client_kind, build, *wanted):
    language = "python" if client_kind == "asyncio" else client_kind
    probe, build_driver, run_driver = LANGUAGES[language][2:]
    run_driver += f" {client_kind}"
    if subprocess.run(["bash", "-ec", probe], stdout=subprocess.DEVNULL, check=False).returncode:
        print(f"probe failed: {probe}; run deploy/install-deps")
        return 77
    os.environ.setdefault("MAVEN_OPTS", "-Djansi.noreset=true")  # no escape codes before TAP lines
    check_samples(language)
    with tempfile.TemporaryDirectory(prefix="souk-sdk-test-") as name:
        work = pathlib.Path(name)
        packages = os.environ.get("SOUK_PACKAGES")
        if not packages:
            packages = work / "packages"
            subprocess.run([TOP / "client/sdk/build", language, packages], check=True)
        subprocess.run(["protoc", f"-I{TOP}/proto", f"--python_out={work}", *TOP.glob("proto/souk/v1/*.proto")],
                       check=True)
        sys.path.append(name)
        import cases
        import fixture

        project = shutil.copytree(TOP / "client/examples" / language, work / "shop",
                                  ignore=shutil.ignore_patterns("venv", "node_modules", "target"))
        with fixture.Cluster(pathlib.Path(build).resolve() / "bin", work) as cluster:
            run_samples(language, project, packages, cluster)
            shell(build_driver, project, DRIVERS=str(HERE / "drivers"))
            failed = 0
            for case in (each for each in cases.CASES if not wanted or each.__name__ in wanted):
                if client_kind not in getattr(case, "languages", [client_kind]):
                    continue
                started, verdict = time.monotonic(), "ok"
                try:
                    with fixture.Driver(run_driver.split(), project) as client, fixture.Proxy(cluster) as proxy:
                        case(client, cluster, proxy)
                except Exception:  # noqa: BLE001 (reported, and the other cases still run)
                    traceback.print_exc()
                    failed, verdict = failed + 1, "not ok"
                print(f"{verdict} - {case.__name__.replace('_', ' ')} ({time.monotonic() - started:.1f} s)", flush=True)
            return min(failed, 1)


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
