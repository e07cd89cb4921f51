using System.Globalization;
using System.Text;
using KvStore.Redis.Commands;

namespace KvStore.Redis.Server.Commands;

/// <summary>A parameter of CONFIG GET and CONFIG SET.</summary>
/// <param name="Name">The name in lower case.</param>
/// <param name="Get">Returns the current value.</param>
internal sealed record ConfigParameter(string Name, Func<RespRequest, string> Get)
{
    /// <summary>Returns why a value is invalid, or null. Every value is checked before any is set.</summary>
    public Func<string, string?> Check { get; init; } = _ => null;

    /// <summary>Applies a valid value, and returns an error if that failed. Null for a parameter that cannot be set.</summary>
    public Func<RespRequest, string, ValueTask<RespReply.Error?>>? Set { get; init; }

    public static ConfigParameter Constant(string name, string value) => new(name, _ => value);

    /// <summary>An integer of this node that lasts until it restarts.</summary>
    public static ConfigParameter Integer(string name, long min, long max, Func<long> get, Action<long> set) =>
        new(name, _ => get().ToString(CultureInfo.InvariantCulture))
        {
            Check = text => !ArgumentParser.TryInteger(Encoding.UTF8.GetBytes(text), out var value)
                ? "argument couldn't be parsed into an integer"
                : value < min || value > max
                    ? string.Create(CultureInfo.InvariantCulture, $"argument must be between {min} and {max} inclusive")
                    : null,
            Set = (_, text) =>
            {
                set(long.Parse(text, CultureInfo.InvariantCulture));
                return default;
            },
        };
}
