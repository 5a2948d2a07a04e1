// Types "Keep old files in a bucket" with the real rclone and mergerfs. A folder stands for the
// bucket. scripts/try-install runs this with a real systemd, and sets LIVETEA_SYSTEM.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { after, before, describe, test } from 'node:test';
import { Machine, apart, problem } from '../../lib/machines.mjs';
import { blocksOf } from '../../lib/manual.mjs';
import { story } from '../../lib/story.mjs';
import { deadline, until } from '../../lib/wait.mjs';

const limit = { timeout: deadline(120_000) };
const system = process.env.LIVETEA_SYSTEM;
const skip = problem() ?? (!fs.existsSync('/dev/fuse') && 'this machine has no FUSE');
const [claim, mount, move] = blocksOf('files.md', 'Keep old files in a bucket').map(b => b.text);
let tea;

function packageFile() {
  const packed = process.env.LIVETEA_PACKED;
  if (!packed) return process.env.LIVETEA_DEB;
  return `${packed}/${fs.readdirSync(packed).find(name => name.endsWith('.deb'))}`;
}

const eventually = commands =>
  until(commands, async () => (await tea.must(commands)) || true, 30_000, 200);
const sentFiles = async dir => Number(await tea.must(`find ${dir} -name '*.*.*' | wc -l`));

/* Resolves to the message's number, and a command that prints the file. */
async function send(text) {
  const sending = `printf '${text}' >note.txt; livetea send lobby --file note.txt --as kari note`;
  const number = Number(await eventually(sending));
  const url = `localhost:4000/api/rooms/lobby/messages/${number}`;
  const { files } = JSON.parse(await tea.must(`curl -s --noproxy '*' ${url}`));
  return { number, get: `curl -s --noproxy '*' 'localhost:4000${files[0].url}'` };
}

if (skip) test('bucket', { skip }, () => {});
else if (apart(import.meta.url))
  describe('bucket', () => {
    before(async () => {
      tea = await Machine.start('tea-1', '10.0.0.11', system);
      tea.copy(packageFile(), '/root/livetea.deb');
      await tea.must(`apt install -y ./livetea.deb curl restic fuse3
        echo 0123456789abcdef0123456789abcdef >first-id; mount --bind first-id /etc/machine-id
        printf '[files]\\nmin_free = 64MiB\\n' >/etc/livetea/livetea.conf
        systemctl start livetea || { journalctl -u livetea; false; }`);
    }, limit);
    after(() => tea?.remove());

    const step = story('old files go into a bucket', limit);
    let old, fresh;

    step('the recipe moves the old files, and keeps the new ones on the disk', async () => {
      [old, fresh] = [await send('old'), await send('fresh')];
      await tea.must("grep -rl '^old' /var/lib/livetea/files | xargs touch -d '31 days ago'");
      await tea.must(
        claim
          .replace('apt install', '$& -y')
          .replace('TYPE=s3', 'TYPE=alias\nRCLONE_CONFIG_STORE_REMOTE=/var/bucket'),
      );
      await tea.must(mount);
      await eventually('livetea status');
      await tea.must(move);
      assert.equal(await sentFiles('/srv/livetea/new'), 1);
      assert.equal(await sentFiles('/var/bucket/chat/tea-1'), 1);
      assert.equal(await tea.must(old.get), 'old');
      assert.equal(await tea.must(fresh.get), 'fresh');
      assert.equal(await tea.must((await send('later')).get), 'later');
    });

    step('restic can copy the folder', () =>
      tea.must(`export RESTIC_REPOSITORY=/var/store RESTIC_PASSWORD=secret
        restic init; restic backup /srv/livetea/files`),
    );

    step('a bucket that hangs loses its mount, so the new files are served', async () => {
      await tea.must('kill -STOP $(pidof rclone)');
      await eventually('! pidof rclone');
      assert.equal(await tea.must(fresh.get), 'fresh');
      await tea.must('systemctl start livetea-bucket');
      await eventually(`livetea status; ${old.get} | grep -x old`);
    });

    step('each mount may end and come back under the running node', async () => {
      for (const unit of ['livetea-bucket', 'livetea-bucket-merge']) {
        await tea.must(`systemctl stop ${unit}`);
        assert.match(await tea.must(old.get), /"file_away"/);
        await eventually("livetea status | grep 'cannot reach its files'");
        await tea.must(`livetea send lobby --as kari plain; systemctl start ${unit}`);
        await eventually('livetea status');
        assert.equal(await tea.must(old.get), 'old');
      }
    });

    step('a mount that hangs stops neither a command nor the start', async () => {
      await tea.must(`systemctl stop livetea; kill -STOP $(pidof mergerfs)
        timeout 20 systemctl start livetea; timeout 10 livetea send lobby --as kari plain
        kill -CONT $(pidof mergerfs)`);
      await eventually(`${old.get} | grep -x old`);
    });

    step('another machine can neither take the prefix by mistake, nor change it', async () => {
      await tea.must(`echo ffffffffffffffffffffffffffffffff >first-id
        systemctl restart livetea-bucket`);
      await eventually(`${old.get} | grep -x old`);
      for (const command of ['claim', 'copy', 'free'])
        assert.match(
          (await tea.run(`livetea-bucket ${command}`)).out,
          /belongs to another machine/,
        );
      const { out } = await tea.run("find /srv/livetea/old -name '*.*.*' -delete");
      assert.match(out, /Read-only file system/);
      await tea.must(`livetea remove lobby ${old.number}`);
      await eventually("livetea status | grep 'cannot delete removed files'");
      assert.equal(await sentFiles('/var/bucket'), 1);
    });

    step('on the machine that has claimed it, a removal deletes the object', async () => {
      await tea.must('livetea-bucket claim --force; systemctl restart livetea-bucket');
      await eventually(`livetea status; livetea remove lobby ${fresh.number}`);
      await until('it is gone', async () => (await sentFiles('/var/bucket')) === 0, 20_000, 200);
    });
  });
