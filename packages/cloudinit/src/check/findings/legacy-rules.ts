// The rules of the original coreos-cloudinit validator.
import type { Rule } from './rule.js';

export const legacyRules = {
  header: {
    severity: 'error',
    isToldAtBoot: true,
    title: 'The first line is not #cloud-config',
    help: 'Write #cloud-config as the first line, with nothing else on that line.',
  },
  'no-cloud-config': {
    severity: 'error',
    isToldAtBoot: true,
    title: 'Unsupported kind of user-data',
    help: 'Corral boots nodes from cloud-configs, not from scripts, or Ignition, Butane or Container Linux Configs.',
  },
  syntax: {
    severity: 'error',
    isToldAtBoot: true,
    title: 'Invalid YAML',
    help: 'No part of the file is applied until it can be parsed.',
  },
  limit: {
    severity: 'error',
    isToldAtBoot: true,
    title: 'The file exceeds a limit',
    help: 'Reduce the size of the file, its nesting depth or the number of aliases.',
  },
  'unknown-key': {
    severity: 'warning',
    isToldAtBoot: true,
    title: 'Unknown key',
    help: 'A key that is misspelled or in the wrong section is ignored.',
  },
  'misplaced-key': {
    severity: 'info',
    isToldAtBoot: true,
    title: 'A key is in the wrong section',
    help: 'The key is ignored here. Move it to the section where it belongs.',
  },
  'wrong-type': {
    severity: 'warning',
    isToldAtBoot: true,
    title: 'A value has the wrong type',
    help: 'The value is ignored unless it has the type that the key requires.',
  },
  'invalid-value': {
    severity: 'error',
    isToldAtBoot: true,
    title: 'Invalid value',
    help: 'Use one of the values listed in the hint.',
  },
  'deprecated-key': {
    severity: 'warning',
    isToldAtBoot: false,
    title: 'Deprecated key',
    help: 'The key still works in this release, but not in later ones.',
  },
  'key-import': {
    severity: 'warning',
    isToldAtBoot: true,
    title: 'SSH keys fetched over the network',
    help: 'Put the keys in ssh-authorized-keys. A node without network access cannot fetch them.',
  },
  'undecodable-content': {
    severity: 'error',
    isToldAtBoot: true,
    title: 'The content of a file does not match its encoding',
    help: 'Encode the content as "encoding" specifies, or remove that key.',
  },
  'read-only-path': {
    severity: 'error',
    isToldAtBoot: true,
    title: 'A file under /usr',
    help: 'CoreOS mounts /usr read-only. Write the file under /etc or /opt.',
  },
  'discovery-url': {
    severity: 'warning',
    isToldAtBoot: false,
    title: 'Invalid discovery URL',
    help: "Use the URL returned by your discovery service's /new?size=3.",
  },
} as const satisfies Readonly<Record<string, Rule>>;
