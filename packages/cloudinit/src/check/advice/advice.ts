// Produces advice: warnings about settings that are valid but probably not what the author meant.
// The original coreos-cloudinit does not report them. This module has no side effects.
import type { Discovery } from '../../config/discovery.js';
import { formatEtcd2Section } from '../../config/etcd-settings.js';
import type { CloudConfig } from '../../config/cloud-config.js';
import { findPlaceholder } from '../../config/placeholders.js';
import { getEntry, getValue } from '../../read/tree.js';
import type { MapEntry, TreeNode } from '../../read/tree-node.js';
import { adviseOnDocument } from './document-advice.js';
import { compareByPosition } from '../findings/findings.js';
import type { Advice, Finding } from '../findings/findings.js';
import { adviseOnUsersAndFiles } from './item-advice.js';
import { rules } from '../findings/rules.js';
import { SourceText } from '../findings/source.js';
import { adviseOnEtcd2 } from './etcd2-advice.js';
import { splitCommaList } from './etcd2-urls.js';
import { getMapItems, getText, isTrue } from './tree-accessors.js';
import { adviseOnUnits } from './unit-advice.js';
import { adviseOnUnitTexts } from './unit-text-advice.js';
import { adviseOnValues } from './value-advice.js';

/** Returns the findings sorted by source position. */
export function collectAdvice(root: TreeNode, config: CloudConfig, text: string): Finding[] {
  const source = new SourceText(text);
  const coreos = getValue(root, 'coreos');
  const advice = [
    ...adviseOnDocument(root, source),
    ...adviseOnDiscovery(config.discovery, source),
    ...adviseOnOldEtcd(coreos, config),
    ...adviseOnEtcdMember(root),
    ...adviseOnUnstartedEtcd2(coreos, config),
    ...adviseOnUnstartedService(getEntry(coreos, 'fleet'), 'fleet.service', text),
    ...adviseOnUnstartedService(getEntry(coreos, 'flannel'), 'flanneld.service', text),
    ...adviseOnEtcd2(root, source),
    ...adviseOnFleetMetadata(getValue(coreos, 'fleet'), source),
    ...adviseOnValues(root, source),
    ...adviseOnUsersAndFiles(root),
    ...adviseOnUnits(root, text),
    ...adviseOnUnitTexts(root, source),
  ];
  return advice
    .map(({ rule, position, message, hint }): Finding => {
      const location = { ...position, referenceLine: position.line };
      return { rule, severity: rules[rule].severity, ...location, message, hint };
    })
    .sort(compareByPosition);
}

/** Matches a variable or a flag that tells etcd2 its cluster from a unit, a drop-in or another file. */
const bootstrapSettingPattern =
  /^[^#\n]*(?:\bETCD_(?:INITIAL_CLUSTER|DISCOVERY|DISCOVERY_SRV)=["']?[^\s"']|[ \t]--?(?:initial-cluster|discovery|discovery-srv)[ =])/m;

/** Reports a missing or unfilled discovery URL. `corral up` fills it in, but other machines need a real one. */
function adviseOnDiscovery(discovery: Discovery, source: SourceText): Advice[] {
  const hintPrefix = 'Corral fills this in for its own clusters; other machines need';
  if (discovery.kind === 'unfilled') {
    const { line, column, value, problem } = discovery;
    const position = source.locate({ position: { line, column } }, findPlaceholder(value) ?? value);
    const hint = `${hintPrefix} a URL from a discovery service's /new?size=3`;
    return [{ rule: 'unfilled-discovery', position, message: problem, hint }];
  }
  if (discovery.kind !== 'missing' || bootstrapSettingPattern.test(source.text)) return [];
  const { line, column } = discovery;
  const sourceText = source.line(line).slice(column - 1);
  const isEmpty = /^["']?discovery["']?\s*:/.test(sourceText);
  const summary = isEmpty
    ? 'discovery has no value'
    : 'neither discovery nor initial-cluster is set';
  const message = `${summary}: etcd2 cannot find its cluster`;
  const hint = /^\S+:\s+#/.test(sourceText)
    ? '"#" starts a comment: replace it with a URL'
    : `${hintPrefix} discovery: URL`;
  return [{ rule: 'no-discovery', position: { line, column }, message, hint }];
}

function adviseOnOldEtcd(coreos: TreeNode | undefined, config: CloudConfig): Advice[] {
  const section = getEntry(coreos, 'etcd');
  if (section === undefined || config.etcd.length === 0) return [];
  const position = section.keyPosition;
  const summary = 'these settings are for etcd 0.4, but Corral runs only etcd2';
  if (!config.isForOldEtcd) {
    return [
      { rule: 'old-etcd', position, message: `${summary}: the etcd2 section is used instead` },
    ];
  }
  const hint = ['write instead:', ...formatEtcd2Section(config.etcd2)].join('\n');
  return [
    { rule: 'old-etcd', position, message: `${summary}, so they are translated for it`, hint },
  ];
}

/**
 * Later Container Linux and Flatcar ship etcd-member.service, whose etcd-wrapper pulls an image. A
 * unit of that name that runs another program is the user's own.
 */
function adviseOnEtcdMember(root: TreeNode): Advice[] {
  const isUsed = (unit: TreeNode): boolean =>
    getText(unit, 'name') === 'etcd-member.service' &&
    !isTrue(unit, 'mask') &&
    getText(unit, 'command') !== 'stop' &&
    /^$|etcd-wrapper/.test(getText(unit, 'content'));
  const units = getMapItems(getValue(root, 'coreos'), 'units');
  const dropIn = getMapItems(root, 'write_files').find((file) =>
    getText(file, 'path').includes('/etcd-member.service.d/'),
  );
  const node = getValue(units.find(isUsed), 'name') ?? getValue(dropIn, 'path');
  if (node === undefined) return [];
  const message = 'Corral nodes cannot run the etcd-member.service of Container Linux and Flatcar';
  const hint =
    'rename it to etcd2.service, remove its ExecStart= lines, and set its flags as ETCD_ variables';
  return [{ rule: 'etcd-member', position: node.position, message, hint }];
}

/** Warns if etcd2 is configured but no unit starts it. A Corral node starts etcd2 anyway, but CoreOS does not. */
function adviseOnUnstartedEtcd2(coreos: TreeNode | undefined, config: CloudConfig): Advice[] {
  const section = getEntry(coreos, config.isForOldEtcd ? 'etcd' : 'etcd2');
  const isStarted = config.units.some(
    ({ name, command, enable }) =>
      /^etcd2?\.service$/.test(name) && (enable || /start/.test(command)),
  );
  if (section === undefined || config.etcd2.length === 0 || isStarted) return [];
  const message = 'no unit starts etcd2: Corral nodes start it anyway, but other machines do not';
  const hint = 'add to units:\n    - name: etcd2.service\n      command: start';
  return [{ rule: 'not-started', position: section.keyPosition, message, hint }];
}

/**
 * Warns if a config section has settings for `unit` but nothing starts that unit. Any mention of
 * the unit's name in the text suppresses the warning, because another unit or a script may start
 * it.
 */
function adviseOnUnstartedService(
  section: MapEntry | undefined,
  unit: string,
  text: string,
): Advice[] {
  const isEmpty = section?.value.kind !== 'map' || section.value.entries.length === 0;
  if (section === undefined || isEmpty || text.includes(unit)) return [];
  const message = `nothing starts ${unit}: these settings have no effect`;
  const hint = `add to units:\n    - name: ${unit}\n      command: start`;
  return [{ rule: 'not-started', position: section.keyPosition, message, hint }];
}

/** fleet expects comma-separated KEY=VALUE pairs and ignores anything else. */
function adviseOnFleetMetadata(fleet: TreeNode | undefined, source: SourceText): Advice[] {
  if (fleet === undefined) return [];
  return splitCommaList(fleet, 'metadata').flatMap(({ node, text }): Advice[] => {
    if (/^[^=\s]+=[^=\s]+$/.test(text) || /[$<{%]/.test(text)) return [];
    const message = text.includes('=')
      ? `"${text}" is not a single KEY=VALUE pair`
      : `"${text}" is not KEY=VALUE, so fleet ignores it`;
    const pairs = text.split(/[\s;]+/);
    const hint = /^[\w-]+\s*:\s*\S+$/.test(text)
      ? `write ${text.replace(/\s*:\s*/, '=')}`
      : pairs.length > 1 && pairs.every((pair) => /^[^=]+=[^=]+$/.test(pair))
        ? `separate the entries with commas: ${pairs.join(',')}`
        : 'write role=web, for example';
    return [{ rule: 'fleet-metadata', position: source.locate(node, text), message, hint }];
  });
}
