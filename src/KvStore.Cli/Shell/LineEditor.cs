namespace KvStore.Cli.Shell;

/// <summary>Reads input lines. On a terminal, it provides a prompt, cursor keys, history and tab completion.</summary>
/// <param name="prompt">The prompt shown on a terminal.</param>
/// <param name="complete">Returns the completions of a line's last word.</param>
internal sealed class LineEditor(string prompt, Func<string, IReadOnlyList<string>> complete)
{
    private const int MaxLines = 200, UsualWidth = 80;

    /// <summary>
    /// Whether the terminal lacks escape sequences, as an editor's shell does. Such a terminal edits lines itself.
    /// </summary>
    private static readonly bool IsPlain = Environment.GetEnvironmentVariable("TERM") is null or "" or "dumb";

    private readonly List<string> _before = [];
    private string _line = "";
    private int _cursor;
    private int _shown;

    /// <summary>Returns the next line, or null at the end of the input.</summary>
    public string? ReadLine()
    {
        if (Console.IsInputRedirected || Console.IsOutputRedirected) return Console.In.ReadLine();
        if (IsPlain)
        {
            Console.Write(prompt);
            return Console.In.ReadLine();
        }
        _line = "";
        _cursor = 0;
        _shown = _before.Count;
        while (true)
        {
            Draw();
            var key = Console.ReadKey(intercept: true);
            if (key.Key == ConsoleKey.Enter) break;
            if (key is { Key: ConsoleKey.D, Modifiers: ConsoleModifiers.Control } && _line.Length == 0)
            {
                Console.WriteLine();
                return null;
            }
            Take(key);
        }
        Console.WriteLine();
        if (_line.Trim().Length > 0) _before.Add(_line);
        if (_before.Count > MaxLines) _before.RemoveAt(0);
        return _line;
    }

    private void Take(ConsoleKeyInfo key)
    {
        switch (key.Key)
        {
            case ConsoleKey.LeftArrow:
                _cursor = Math.Max(0, _cursor - 1);
                break;
            case ConsoleKey.RightArrow:
                _cursor = Math.Min(_line.Length, _cursor + 1);
                break;
            case ConsoleKey.Home:
                _cursor = 0;
                break;
            case ConsoleKey.End:
                _cursor = _line.Length;
                break;
            case ConsoleKey.UpArrow:
                Recall(_shown - 1);
                break;
            case ConsoleKey.DownArrow:
                Recall(_shown + 1);
                break;
            case ConsoleKey.Backspace when _cursor > 0:
                _line = _line.Remove(--_cursor, 1);
                break;
            case ConsoleKey.Delete when _cursor < _line.Length:
                _line = _line.Remove(_cursor, 1);
                break;
            case ConsoleKey.Tab:
                Complete();
                break;
            default:
                if (!char.IsControl(key.KeyChar)) _line = _line.Insert(_cursor++, $"{key.KeyChar}");
                break;
        }
    }

    private void Recall(int index)
    {
        if (index < 0 || index > _before.Count) return;
        _shown = index;
        _line = index == _before.Count ? "" : _before[index];
        _cursor = _line.Length;
    }

    /// <summary>Completes the word to the candidates' common prefix, or lists them if that adds nothing.</summary>
    private void Complete()
    {
        var left = _line[.._cursor];
        var candidates = complete(left);
        if (candidates.Count == 0) return;
        var word = left[(left.LastIndexOf(' ') + 1)..];
        var common = candidates.Aggregate((a, b) => a[..a.Zip(b).TakeWhile(pair => pair.First == pair.Second).Count()]);
        if (candidates.Count == 1) common += " ";
        else if (common == word)
        {
            Console.WriteLine();
            Console.WriteLine(string.Join("  ", candidates));
        }
        _line = left[..^word.Length] + common + _line[_cursor..];
        _cursor += common.Length - word.Length;
    }

    /// <summary>
    /// Redraws the line. The cursor is positioned by rewriting the text before it, because only the terminal knows the character
    /// widths.
    /// </summary>
    private void Draw()
    {
        // A terminal whose size was never set reports a width of 0.
        var columns = Console.WindowWidth;
        var width = columns > 0 ? columns : UsualWidth;
        var shown = prompt.Length <= width / 2 ? prompt : "> ";
        var window = LineWindow.Of(_line, _cursor, width - shown.Length);
        Console.Write($"\r{shown}{window.BeforeCursor}{window.AfterCursor}\e[K\r{shown}{window.BeforeCursor}");
    }
}
