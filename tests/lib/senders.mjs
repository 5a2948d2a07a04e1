// Reads messages as a person does: each belongs to the nearest name above it.

/* Resolves to "Alice: hello" for each line of these lists. */
export const linesOf = (tab, lists = '#messages') =>
  tab.page.locator(`:is(${lists}) > li`).evaluateAll(lines => {
    let name = '';
    return lines.map(line => {
      name = line.querySelector('.who')?.textContent ?? name;
      return `${name}: ${window.livetea.Lines.text(line)}`;
    });
  });
