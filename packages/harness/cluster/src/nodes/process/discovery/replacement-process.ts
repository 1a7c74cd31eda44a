// Runs a discovery service from `--replace`. Like a unit, it gets a sandbox, which also ends its child processes.
import { mkdirSync } from 'node:fs';
import { ClusterError, poll } from '@corral/kit';
import { discoveryDevDir } from '../../../model/installation/code-files.js';
import { discoveryName } from '../../../model/installation/components.js';
import type { ClusterPlan } from '../../../model/plan/cluster-plan.js';
import { lastLines } from '../../../model/logs/last-lines.js';
import { crashSearchLineCount } from '../../../model/logs/crash.js';
import {
  discoveryDataDir,
  discoveryReplacementVariables,
  replacementReadiness,
} from '../../../model/store-settings/discovery-command.js';
import { devDirOnNode, replacementCommand } from '../../../model/installation/store-command.js';
import { httpProbe } from '../../../model/store-adapters/http-probe.js';
import { caCertPath, nodeMarkerVariable } from '../environment/node-environment.js';
import type { ClusterState } from '../../../model/state/cluster-state.js';
import { sandboxPath } from '../sandbox/chroot-mapping.js';
import { ensureDirInRoot } from '../sandbox/mount-points.js';
import { writeManagedFile } from '../sandbox/node-root.js';
import type { RootPlan } from '../sandbox/node-root.js';
import { NamespaceSupport, NodeSandbox } from '../sandbox/node-sandbox.js';
import { UnitProcesses } from '../sandbox/unit-processes.js';
import { exitError, forwardTo } from './service-process.js';
import type { DiscoveryService, ServiceOptions } from './service-process.js';

export type ReplacementHost = Pick<RootPlan, 'programs' | 'nodeBinary'> & {
  readonly state: ClusterState;
};

/** Throws ClusterError E_FAILED with the program's log if it exits before it is ready. */
export async function startReplacement(
  { state, programs, nodeBinary }: ReplacementHost,
  plan: ClusterPlan,
  { environment, listen, clock, onFatal }: ServiceOptions,
): Promise<DiscoveryService> {
  const url = `http://${listen.host}:${listen.port}`;
  const marker = { [nodeMarkerVariable]: `${state.dir}#${discoveryName}` };
  const source = discoveryDevDir(state.dir, 'process');
  const sandbox = new NodeSandbox({
    namespaceSupport: new NamespaceSupport(),
    environment: marker,
    plan: () => ({
      nodeDir: state.nodeDir(discoveryName),
      hostname: discoveryName,
      address: listen.host,
      hosts: [],
      programs,
      nodeBinary,
      caCertFile: caCertPath(state.dir),
      hostMounts: [{ source, path: devDirOnNode.process, isWritable: false }],
    }),
  });
  mkdirSync(state.nodeLogs(discoveryName), { recursive: true });
  ensureDirInRoot(state.nodeRoot(discoveryName), discoveryDataDir);
  writeManagedFile(state.nodeRoot(discoveryName), '/etc/passwd', 'root:x:0:0::/root:/bin/sh\n');
  await sandbox.prepare();
  if (sandbox.problem !== undefined) throw new ClusterError('E_FAILED', sandbox.problem);
  const logFile = state.discoveryLog;
  const { exited } = new UnitProcesses(sandbox, marker).start({
    file: '/usr/bin/env',
    words: replacementCommand('process', 'discovery-service'),
    argv0: undefined,
    environment: {
      PATH: sandboxPath,
      ...environment,
      ...discoveryReplacementVariables(plan, new URL(url).host, url),
    },
    workingDirectory: '/',
    logFile,
    umask: undefined,
    onReady: undefined,
    account: { name: 'root', uid: 0, gid: 0, home: '/root', shell: '/bin/sh' },
  });
  let failure: ClusterError | undefined;
  const failed = exited.then(
    ({ code, signal }) =>
      (failure = exitError(
        'the discovery service',
        code ?? signal,
        lastLines(logFile, crashSearchLineCount),
      )),
  );
  const readiness = replacementReadiness(plan);
  const isReady = async (): Promise<true | undefined> => {
    if (failure !== undefined) throw failure;
    return (await httpProbe(readiness.url))?.status === 200 || undefined;
  };
  await poll(isReady, { ...readiness, clock, intervalMs: 20 }).catch(async (error: unknown) => {
    await sandbox.destroy();
    throw error;
  });
  let isClosed = false;
  void failed.then((error) => isClosed || onFatal(error));
  return {
    url,
    handle: forwardTo(listen),
    close() {
      isClosed = true;
      return sandbox.destroy();
    },
  };
}
