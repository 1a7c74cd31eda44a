// How a manager gets a user agent of its own, by which its requests are told from those of the test.
const inGo =
  'mgr, err := ctrl.NewManager(rest.AddUserAgent(rest.CopyConfig(cfg), "manager"), options)';
const lines: readonly (readonly [RegExp, string])[] = [
  [
    /\b(mvnw?|gradlew?|java)\b/,
    'new KubernetesClientBuilder().withConfig(new ConfigBuilder(config).withUserAgent("manager").build()).build()',
  ],
  [
    /\bcargo\b/,
    'config.headers.push((http::header::USER_AGENT, http::HeaderValue::from_static("manager")));',
  ],
  [/\b(node|npm|npx|vitest|jest|mocha|python[\d.]*|pytest)\b/, 'User-Agent: manager'],
];

/** `words` are the names of the runner and of the command, which tell the language. */
export function userAgentAdvice(words: readonly string[]): readonly string[] {
  const [, line = inGo] =
    lines.find(([programs]) => programs.test(words.slice(0, 2).join(' '))) ?? [];
  return [
    "To let Corral distinguish the operator's requests from the test's, set a separate user agent on the operator's client:",
    line,
    ...(words.some((word) => /^--?race$/.test(word))
      ? ['Or remove -race, so that Corral can identify the sender of each request through Ginkgo.']
      : []),
  ];
}
