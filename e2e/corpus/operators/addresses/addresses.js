// Lists the address of each ExternalName Service in the ConfigMap `addresses`.
import { inform, workQueue } from './kubernetes.js';

export async function start(kube) {
  const configMaps = kube.resource('v1', 'ConfigMap');
  const queue = workQueue(kube);
  const isExternal = (service) => service?.spec?.type === 'ExternalName';
  const services = await inform(kube.resource('v1', 'Service'), {
    changed(service, old) {
      if (isExternal(service) || isExternal(old)) queue.add(service.metadata.name);
    },
    deleted(service) {
      if (isExternal(service)) queue.add(service.metadata.name);
    },
  });

  queue.run(async (name) => {
    const address = services.get(name)?.spec.externalName ?? null;
    await configMaps.patch('addresses', { data: { [name]: address } });
  });
}
