// Tests that `corral try` finds the bug in the Python and Go versions of the example service, and
// that the fixed versions pass. The smoke test covers the JavaScript version with every fault.
import { execFileSync } from 'node:child_process';
import { cpSync, existsSync, mkdirSync, readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { reportNotTested } from '@corral/kit/testing';
import { afterAll, describe, expect, it } from 'vitest';
import { runInProcess, createTempHome } from '../run-cli.js';

const examples = join(import.meta.dirname, '../../../../examples/jobs');
const home = createTempHome(afterAll);
const buggyFaultId = 'Txn: if jobs/0 exists: delete jobs/0#1=answer-lost';
const fixedFaultId = 'Txn: if claims/jobs/0 does not exist: put claims/jobs/0#1=answer-lost';
/** Debian's Go sources, which contain the etcd client under its old import path. */
const goSources = '/usr/share/gocode';

type Language = {
  readonly command: readonly string[];
  readonly installHint: string;
  readonly isInstalled: () => boolean;
  readonly prepare?: (dir: string) => void;
  readonly environment?: Record<string, string>;
};

const languages: Readonly<Record<string, Language>> = {
  python: {
    command: ['/usr/bin/python3', '-m', 'unittest', 'test_jobs'],
    installHint: 'apt-get install python3-etcd3',
    isInstalled: () => existsSync('/usr/lib/python3/dist-packages/etcd3'),
  },
  go: {
    command: ['go', 'test', '.'],
    installHint: 'apt-get install golang-go golang-etcd-server-dev',
    isInstalled: () => existsSync(`${goSources}/src/go.etcd.io/etcd/clientv3`),
    prepare(dir) {
      for (const name of readdirSync(dir).filter((entry) => entry.endsWith('.go'))) {
        const file = join(dir, name);
        const text = readFileSync(file, 'utf8').replace('etcd/client/v3', 'etcd/clientv3');
        writeFileSync(file, text);
      }
    },
    environment: {
      GO111MODULE: 'off',
      GOPATH: goSources,
      // Share the build cache with other tests, because the client is slow to compile.
      GOCACHE: join(examples, '../../.cache/go'),
    },
  },
};

type Report = {
  readonly findings: readonly { readonly id: string }[];
  readonly survived: readonly unknown[];
};

async function runTry(
  language: string,
  isFixed: boolean,
): Promise<{ code: number | null; report: Report }> {
  const { command, prepare, environment = {} } = languages[language] as Language;
  const dir = join(home, `${language}${isFixed ? '-fixed' : ''}`);
  mkdirSync(dir);
  cpSync(join(examples, language), dir, { recursive: true });
  if (isFixed) execFileSync('patch', ['-p0', '-i', 'fix.diff'], { cwd: dir });
  prepare?.(dir);
  const env = { PATH: process.env['PATH'] ?? '', ...environment };
  const faultId = isFixed ? fixedFaultId : buggyFaultId;
  const result = await runInProcess(
    ['try', '--central', '1', '-o', 'json', '--only', faultId, '--', ...command],
    {
      home,
      cwd: dir,
      environment: env,
    },
  );
  return { code: result.code, report: JSON.parse(result.stdout) as Report };
}

describe.each(Object.keys(languages))('the example service in %s', (language) => {
  const { isInstalled, installHint } = languages[language] as Language;
  if (!isInstalled())
    reportNotTested(`corral try with ${language} is not tested here: ${installHint}`);

  it.runIf(isInstalled())(
    'loses a job when a response is lost, which is reported as a finding',
    async () => {
      const { code, report } = await runTry(language, false);

      expect(report.findings.map(({ id }) => id)).toEqual([buggyFaultId]);
      expect(code).toBe(9);
    },
    240_000,
  );

  it.runIf(isInstalled())(
    'survives a lost response once it is fixed',
    async () => {
      const { code, report } = await runTry(language, true);

      expect(report.findings).toEqual([]);
      expect(report.survived).toHaveLength(1);
      expect(code).toBe(0);
    },
    240_000,
  );
});
