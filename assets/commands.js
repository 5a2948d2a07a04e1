// Recognizes Slack's commands. This chat has none, so everybody in the room would read them.

const COMMANDS = new RegExp("^\\s*/(active|apps|archive|away|call|collapse|dm|dnd|expand|feed|" +
  "feedback|giphy|help|huddle|invite|join|kick|leave|me|msg|mute|open|part|poll|prefs|remind|" +
  "remove|rename|search|shortcuts|shrug|star|status|topic|who|zoom)(?=\\s|$)", "i");

/** Returns the command that the text begins with, such as "/remind". @param {string} text */
export const commandIn = text => COMMANDS.exec(text)?.[0].trim();

/** @param {string} command */
export const commandWarning = command =>
  `This chat has no command ${command}. Everybody in the room would see your text.`;
