// Reads the settings of a cloud-config section, such as `etcd2`, back from the systemd drop-in that
// was generated for it. Variable names are converted back to the section's keys.
import { isSecretName, redactedText } from '@corral/kit';
import { redactSecrets } from './secrets.js';

export type Setting = { readonly name: string; readonly value: string };

const generatedDropInPattern = /\/20-cloudinit\.conf$/;

/**
 * Returns the unredacted settings in a drop-in that was generated from a section, or undefined for
 * any other file.
 */
export function parseGeneratedDropIn(path: string, text: string): readonly Setting[] | undefined {
  const [firstLine, ...lines] = text.trimEnd().split('\n');
  if (!generatedDropInPattern.test(path) || firstLine !== '[Service]') return undefined;
  const matches = lines.map((line) => /^Environment="[A-Z\d]+_([A-Z\d_]+)=(.*)"$/.exec(line));
  if (matches.includes(null)) return undefined;
  return matches.map((match) => {
    const [name = '', value = ''] = match?.slice(1) ?? [];
    return { name: name.toLowerCase().replaceAll('_', '-'), value };
  });
}

export function redactSetting({ name, value }: Setting): Setting {
  return { name, value: isSecretName(name) ? redactedText : redactSecrets(value) };
}
