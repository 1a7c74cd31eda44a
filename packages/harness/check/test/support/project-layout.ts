// Builds the layout of a project with several services.
import type { Service, ServiceLayout } from '../../src/service/project.js';

/**
 * Each text is a service with its optional group and number of replicas, such as "db", "api*2" or "replica:db". With
 * `named`, only those services are targets.
 */
export function toProjectLayout(
  texts: readonly string[],
  named?: readonly string[],
): ServiceLayout {
  const services = texts.map((text): Service => {
    const [, name = '', group = name, count] = /^([\w-]+)(?::(\w+))?(?:\*(\d+))?$/.exec(text) ?? [];
    const nodes =
      count === undefined
        ? [name]
        : Array.from({ length: Number(count) }, (_, i) => `${name}-${i + 1}`);
    return { name, unit: `${name}.service`, nodes, group, mustRun: true };
  });
  const selected = services.filter(({ name }) => named?.includes(name) ?? true);
  const targets = selected.flatMap(({ nodes }) => nodes);
  const largest = services.toSorted((a, b) => b.nodes.length - a.nodes.length)[0]?.nodes ?? [];
  const clientNodes = named === undefined ? largest : targets;
  return {
    unit: selected.map(({ unit }) => unit).join(', '),
    nodesByUnit: Object.fromEntries(selected.map(({ unit, nodes }) => [unit, nodes])),
    targets,
    diskTargets: targets,
    others: [
      'n1',
      ...services.flatMap(({ nodes }) => nodes).filter((node) => !targets.includes(node)),
    ],
    central: [],
    isCompose: true,
    clientNodes,
    defaultGroup: clientNodes,
    services,
  };
}
