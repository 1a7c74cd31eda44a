// Decides from the name of a variable, flag or field whether its value is a secret.

/**
 * Finds the names that may be secret in a text, as two groups. It starts at a part that every such name has, so that a
 * search skips all other words.
 */
export const candidateNamePattern =
  /(?:pass|pw|secret|token|auth|cred|key|salt|cookie)(?<=([\w.-]{1,100}))([\w.-]{0,100})/gi;

const passwordPattern =
  /pass(word|wd|phrase)|(pwd|(^|_)pw|secret|(require|ssh|store|key)pass|masterauth)(_|$)/;
const tokenPattern =
  /(token|(^|_)(pass|o?auth|creds|salt)|credentials?|erlang_cookie|(api|access|private|master|signing|encryption|license|secret)_?key)s?$/;
/** Names of variables join their words, as in DBPASS, or end in a qualifier, as in API_KEY_PROD. */
const joinedPasswordPattern = /^[A-Z\d_]+(?<!BY|COM|ASK)(PASS|PW)$/;
const qualifiedTokenPattern = /(_PASS|_TOKEN|API_KEY)_[A-Z\d_]+$/;
/** Matches names that only describe a secret, such as DB_PASSWORD_FILE. */
const descriptionPattern =
  /_(file|path|dir|url|uri|name|id|ref|ttl|length|min|max|method|type|enabled|required|policy|timeout|authentication|encryption|stdin|issuer|audience|header|prefix|expiry|lifetime|endpoint|user)s?$|^(no|skip)_[a-z]+$/;
/** Matches the keys of the user's data, as opposed to cryptographic keys. */
const dataKeyPattern =
  /(public|pub|partition|routing|cache|primary|foreign|sort|shard|hash|lock|leader|idempotency|queue|etcd|redis)_key$/;
/** Matches switches, references to variables, and values that are already hidden. */
const notSecretPattern =
  /^(?:(?:[Tt]rue|[Ff]alse|TRUE|FALSE|yes|no|YES|NO|on|off|null|nil|[Nn]one|undefined|\*+|\$[A-Z_][A-Z\d_]*|)$|\$[({]|\(not\b)/;
const pathPattern = /^(~|\.{0,2})\/[a-z\d_./-]*$/;

export function isSecretSetting(name: string, value: string): boolean {
  const kind = classifyName(name);
  if (kind === undefined || !canBeSecret(value)) return false;
  // Names such as "token" and "pass" are also used for counters, files and servers.
  return kind === 'password' || !(/^\d{1,7}$|^\w+:\/\//.test(value) || pathPattern.test(value));
}

export function isSecretName(name: string): boolean {
  return classifyName(name) !== undefined;
}

export function canBeSecret(value: string): boolean {
  return !notSecretPattern.test(value);
}

export function classifyName(name: string): 'password' | 'token' | undefined {
  const words = name
    .replaceAll(/(?<=[a-z])(?=[A-Z])|[^A-Za-z]+/g, '_')
    .replaceAll(/^_|_$/g, '')
    .toLowerCase();
  if (/^(OLD)?PWD$/.test(name) || descriptionPattern.test(words)) return undefined;
  if (passwordPattern.test(words) || joinedPasswordPattern.test(name)) return 'password';
  if (qualifiedTokenPattern.test(name)) return 'token';
  const isKeyVariable = name.endsWith('_KEY') && !dataKeyPattern.test(words);
  return isKeyVariable || tokenPattern.test(words) ? 'token' : undefined;
}
