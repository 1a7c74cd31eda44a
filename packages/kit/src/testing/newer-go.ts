// Finds the Go toolchain and Ginkgo 2 that tools/host/newer-go.sh unpacks. CORRAL_TEST_GO names their
// directory.
import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { delimiter, join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { reportNotTested } from './not-tested.js';

type Variables = Readonly<Record<string, string | undefined>>;

type Ginkgo = {
  /** With these variables, `go` finds Ginkgo and Gomega without a go.mod or a network. */
  readonly env: Variables;
  /** Runs `go test -c` in `directory`, and returns the path of the resulting `suite.test` binary. */
  build(directory: string, flags?: readonly string[]): Promise<string>;
};

/**
 * Returns the environment variables that select the Go toolchain in CORRAL_TEST_GO. If it is
 * missing, reports that `subject` is not tested and returns undefined.
 */
export function findNewerGo(subject: string): Variables | undefined {
  const root = process.env['CORRAL_TEST_GO'] ?? '';
  if (root === '' || !existsSync(join(root, 'usr/bin/go'))) {
    reportNotTested(
      `${subject} is not tested: run tools/host/newer-go.sh DIRECTORY, and set CORRAL_TEST_GO to that directory`,
    );
    return undefined;
  }
  return {
    PATH: [resolve(root, 'usr/bin'), process.env['PATH']].join(delimiter),
    GOROOT: undefined,
    GOFLAGS: '',
    CGO_ENABLED: '0',
  };
}

/** Returns Ginkgo. If it is missing, reports that it is not tested and returns undefined. */
export function findGinkgo(): Ginkgo | undefined {
  const go = findNewerGo('Ginkgo');
  if (go === undefined) return undefined;
  const libraries = resolve(process.env['CORRAL_TEST_GO'] ?? '', 'usr/share/gocode');
  const env = { ...go, GO111MODULE: 'off', GOPATH: libraries };
  return {
    env,
    async build(directory, flags = []) {
      const binary = resolve(directory, 'suite.test');
      await promisify(execFile)('go', ['test', '-c', '-vet=off', '-o', binary, ...flags], {
        cwd: directory,
        env: { ...process.env, ...env },
      });
      return binary;
    },
  };
}
