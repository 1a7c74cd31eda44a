// A target for the engine that is always ready, and in which every fault has its effect at once.
import type { NodeControl, Target } from '../../src/engine/target.js';
import { createBusyClient, createFakeService } from './fake-service.js';

export function createFakeTarget(
  overrides: Partial<Target> = {},
  control: Partial<NodeControl> = {},
): Target & { readonly events: readonly string[] } {
  const service = createFakeService();
  const confirm = () => Promise.resolve(true);
  return {
    layout: service.layout,
    events: service.events,
    clients: [createBusyClient()],
    control: {
      ...service,
      isReplaced: confirm,
      isUp: confirm,
      createCatchUpTest: () => Promise.resolve(confirm),
      ...control,
    },
    findPrimaries: () => Promise.resolve(['w2']),
    waitUntilReady: () => Promise.resolve(),
    hasAnomaly: () => Promise.resolve(false),
    ...overrides,
  };
}
