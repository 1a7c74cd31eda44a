// Tests Corral on a Docker daemon with cgroup v2, and on rootless Docker with and without cgroups.
// tools/host/other-engine.sh starts the daemons.
import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { useNodeImage } from '@corral/cluster/testing';
import { findNodeImage } from '@corral/images';
import { connectEngine } from '@corral/images/engine';
import { shellQuote } from '@corral/kit';
import { reportNotTested } from '@corral/kit/testing';
import { describe, expect, it, onTestFinished } from 'vitest';
import { canBoot } from '../../support/each-runtime.js';

const repoRoot = join(import.meta.dirname, '../../..');
/** The exit code of tools/host/other-engine.sh when the host lacks a prerequisite. */
const missingPrerequisiteCode = 77;

type RunResult = { readonly code: number; readonly stdout: string; readonly stderr: string };

/**
 * Runs a shell script against a Docker daemon of the given kind, with this repository's `corral`
 * and a temporary CORRAL_HOME.
 */
function runWithEngine(kind: string, script: string, image = ''): Promise<RunResult> {
  const home = mkdtempSync(join(tmpdir(), 'corral-other-engine-'));
  onTestFinished(() => rmSync(home, { recursive: true, force: true }));
  const PATH = `${join(repoRoot, 'node_modules/.bin')}:${process.env['PATH'] ?? ''}`;
  const env = { ...process.env, PATH, CORRAL_HOME: home, CORRAL_ENGINE_IMAGE: image };
  return new Promise((resolve) => {
    const args = [kind, 'sh', '-c', script];
    const file = join(repoRoot, 'tools/host/other-engine.sh');
    const child = execFile(file, args, { env }, (_error, stdout, stderr) => {
      resolve({ code: child.exitCode ?? -1, stdout, stderr });
    });
  });
}

function reportIfUnsupported({ code, stderr }: RunResult): boolean {
  if (code === missingPrerequisiteCode) reportNotTested(stderr.trim().split('\n').at(-1) ?? '');
  return code === missingPrerequisiteCode;
}

describe.runIf(canBoot('docker'))(
  'Docker with cgroup v2, and rootless Docker',
  { timeout: 600_000 },
  () => {
    useNodeImage();

    it("keeps a cluster's data through a fault and a restart on cgroup v2, behind a VPN", async ({
      skip,
    }) => {
      const image = await findNodeImage(await connectEngine(process.env));
      const script = `set -e
      docker info --format 'cgroup v{{.CgroupVersion}}'
      ip link add corp0 type veth peer name corp1
      ip address add 10.20.30.40/8 dev corp0
      ip link set corp0 up
      ip link set corp1 up
      corral up v2 --runtime docker --central 1 --workers 1 --quiet >&2
      corral etcdctl -n v2 set /kept yes >&2
      corral exec n1 -n v2 -- systemctl show --property=ControlGroup --value etcd2.service
      corral fault kill n1 -n v2 >&2
      corral fault heal --all -n v2 >&2
      corral exec w1 -n v2 -- grep -o 'PRIVATE_IPV4=172.29' /etc/environment
      corral stop v2
      # A network namespace stands for a CI job that has only the daemon's socket.
      unshare --net corral up job --runtime auto --dry-run 2>&1 | grep -o 'runtime: process (Docker.s bridge'
      for command in 'up job --runtime docker' 'up v2 --runtime docker --recreate --yes' 'start v2'; do
        unshare --net sh -c "ip link set lo up && corral $command" 2>&1 | grep -o -m 1 'cannot be reached from here'
      done
      corral start v2 --quiet
      corral etcdctl -n v2 get /kept
      corral down v2 >&2`;

      const result = await runWithEngine('cgroup2', script, image);
      if (reportIfUnsupported(result)) return skip();

      expect(result.code, result.stderr).toBe(0);
      expect(result.stdout.split('\n')).toEqual([
        'cgroup v2',
        '/system.slice/etcd2.service',
        'PRIVATE_IPV4=172.29',
        'stopped v2; to restart it: corral start v2',
        "runtime: process (Docker's bridge",
        'cannot be reached from here',
        'cannot be reached from here',
        'cannot be reached from here',
        'started v2',
        'yes',
        '',
      ]);
      expect(result.stderr).not.toContain('killed before');
    });

    it('advertises client URLs that work on the host and on the nodes of rootless Docker', async ({
      skip,
    }) => {
      const image = await findNodeImage(await connectEngine(process.env));
      const script = `set -e
      trap 'corral down r >&2' EXIT
      corral up r --runtime docker --central 1 --workers 1 --quiet >&2
      corral node add -n r --role central >&2
      corral etcdctl -n r cluster-health
      corral exec w1 -n r -- etcdctl cluster-health`;

      const result = await runWithEngine('rootless-systemd', script, image);
      if (reportIfUnsupported(result)) return skip();

      expect(result.code, result.stderr).toBe(0);
      expect(result.stdout.match(/got healthy result from http:\/\/127\.0\.0\.1:/g)).toHaveLength(
        4,
      );
    });

    it('mounts a directory, loads an image and publishes a port on rootless Docker', async ({
      skip,
    }) => {
      const image = await findNodeImage(await connectEngine(process.env));
      const script = `set -e
      cp -R ${shellQuote(join(repoRoot, 'examples/app'))} app
      cd app
      tar -cf - web | docker import - myapp:dev >&2
      trap 'corral down app >&2' EXIT
      corral up --runtime docker --load-image worker=myapp:dev >&2
      echo 'An edited page' >web/index.html
      curl -fsS --retry 30 --retry-delay 1 --retry-all-errors localhost:8080
      for fault in 'refuse client:w1' 'partition client / w1' 'drop client:w1 --loss 100%'; do
        corral fault $fault --published >&2
        curl -fsS --max-time 1 localhost:8080 && echo "$fault missed the port"
        corral fault heal --all >&2
        curl -fsS localhost:8080 >&2
      done
      corral up --runtime docker --disk /data --recreate 2>&1 | grep 'needs loop devices' >&2
      corral exec w1 -- docker images --format '{{.Repository}}:{{.Tag}}'`;

      const result = await runWithEngine('rootless-systemd', script, image);
      if (reportIfUnsupported(result)) return skip();

      expect(result.code, result.stderr).toBe(0);
      expect(result.stdout).toBe('An edited page\nmyapp:dev\n');
    });

    it('rejects rootless Docker without cgroups before booting any node', async ({ skip }) => {
      const result = await runWithEngine(
        'rootless',
        'corral up r --runtime docker --central 1 --workers 0',
      );
      if (reportIfUnsupported(result)) return skip();

      expect(result.code).toBe(5);
      expect(result.stderr).toContain(
        'does not provide cgroups to containers (Cgroup Driver: none)',
      );
      expect(result.stderr).toContain('corral up --runtime process');
    });
  },
);
