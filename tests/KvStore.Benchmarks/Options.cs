using System.ComponentModel;
using System.Globalization;
using System.Net.Sockets;
using KvStore.Cli.Help;

namespace KvStore.Benchmarks;

/// <summary>Parses a benchmark's `--name value` and `--flag` options against the list that its help prints.</summary>
internal sealed class Options
{
    private readonly Dictionary<string, string> _values = [];

    /// <param name="Value">The placeholder for the value in the help; null for a flag.</param>
    internal sealed record Option(string Name, string? Value, string Default, string Summary);

    /// <summary>
    /// Returns null after printing an error to stderr, or the help to stdout (then <paramref name="exitCode"/> is 0).
    /// </summary>
    internal static Options? Parse(string benchmark, Option[] known, string[] arguments, out int exitCode)
    {
        exitCode = 0;
        var options = new Options();
        foreach (var option in known)
            options._values[option.Name] = option.Default;
        for (var i = 0; i < arguments.Length; i++)
        {
            if (arguments[i] is "--help" or "-h")
            {
                Console.Out.Write(Help(benchmark, known));
                return null;
            }
            var option = known.FirstOrDefault(o => "--" + o.Name == arguments[i]);
            if (option is null || (option.Value is not null && i + 1 >= arguments.Length))
            {
                exitCode = 2;
                Console.Error.WriteLine(option is null
                    ? $"There is no option '{arguments[i]}'. Nothing was run."
                    : $"'{arguments[i]}' wants a {option.Value}. Nothing was run.");
                Console.Error.Write(Help(benchmark, known));
                return null;
            }
            options._values[option.Name] = option.Value is null ? "on" : arguments[++i];
        }
        return options;
    }

    /// <summary>Runs a benchmark with its options, reports unusable options and failures, and returns the exit code.</summary>
    internal static int Run(string benchmark, Option[] known, string[] arguments, Func<Options, int> run)
    {
        if (Parse(benchmark, known, arguments, out var exitCode) is not { } options)
            return exitCode;
        try
        {
            return run(options);
        }
        catch (UsageException cause)
        {
            Console.Error.WriteLine($"{cause.Message} Nothing was run.");
            return 2;
        }
        catch (Exception cause) when (cause is IOException or SocketException or TimeoutException or Win32Exception)
        {
            Console.Error.WriteLine($"The run ended early: {cause.Message}");
            return 1;
        }
    }

    internal static string OneOf(string option, string value, string[] known) => known.Contains(value)
        ? value
        : throw new UsageException($"--{option} takes {string.Join(", ", known)}, but not '{value}'.");

    internal bool Flag(string name) => _values[name] == "on";

    internal string Text(string name) => _values[name];

    internal int Number(string name, int least, int most) =>
        int.TryParse(_values[name], CultureInfo.InvariantCulture, out var number) && number >= least && number <= most
            ? number
            : throw new UsageException($"--{name} must be a whole number from {least} to {most}, not '{_values[name]}'.");

    private static string Help(string benchmark, Option[] known) =>
        $"usage: ./kv bench {benchmark} [OPTIONS]\n" + string.Concat(known.Select(Line));

    private static string Line(Option option)
    {
        var left = $"--{option.Name}{(option.Value is null ? "" : " " + option.Value)}";
        return HelpColumns.Row(left, 22, option.Value is null ? option.Summary : $"{option.Summary} [{option.Default}]");
    }
}

/// <summary>An option whose value cannot be used.</summary>
internal sealed class UsageException(string message) : Exception(message);
