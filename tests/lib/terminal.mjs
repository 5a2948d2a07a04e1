// Runs a command on a terminal, where it asks before it acts.
import { spawn } from 'node:child_process';
import { once } from 'node:events';

/**
 * Answers the command's question, and resolves to all that the terminal has shown.
 * @param {string} line a command for the shell
 * @param {string} answer
 * @param {import('node:child_process').SpawnOptionsWithoutStdio} [options]
 * @returns {Promise<string>}
 */
export async function answerOnTerminal(line, answer, options) {
  const script = spawn('script', ['-qec', line, '/dev/null'], options);
  let shown = '';
  script.stdout.on('data', text => {
    shown += text;
    if (/Type (yes|bin .*): $/.test(shown)) script.stdin.write(`${answer}\n`);
  });
  await once(script, 'close');
  return shown;
}
