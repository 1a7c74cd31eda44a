// The programs of Kubernetes' control plane on this machine.
import { delimiter } from 'node:path';
import { findTool } from '@corral/kit';

export type Programs = {
  readonly apiServer: string;
  readonly controllerManager: string;
  readonly scheduler: string;
};

/** They are looked for where envtest has them, then on PATH. Throws an error with a message for people. */
export function findPrograms(environment: Readonly<Record<string, string | undefined>>): Programs {
  const folders = [environment['KUBEBUILDER_ASSETS'], environment['PATH']];
  const path = { PATH: folders.filter(Boolean).join(delimiter) };
  const names = ['kube-apiserver', 'kube-controller-manager', 'kube-scheduler'] as const;
  const [apiServer, controllerManager, scheduler] = names.map((name) => findTool(name, path));
  if (apiServer === undefined || controllerManager === undefined || scheduler === undefined) {
    const missing = names.filter((name) => findTool(name, path) === undefined);
    throw new Error(
      `${missing.join(', ')} ${missing.length === 1 ? 'is' : 'are'} not on PATH. conda-forge has them: ` +
        'micromamba create -y -p ~/kubernetes -c conda-forge kubernetes-server, then PATH=~/kubernetes/bin:$PATH',
    );
  }
  return { apiServer, controllerManager, scheduler };
}
