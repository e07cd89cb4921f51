using System.Data.Common;
using System.Globalization;
using KvStore.Client.Connection;
using KvStore.Core.Identity;

namespace KvStore.Client;

/// <summary>
/// The contact points and options of a client, parsed from a text such as
/// <c>kv1:4053,kv2:4053;User=shop;PasswordFile=/run/secrets/kv</c>. Immutable.
/// <para>Invariant: no error message contains the password.</para>
/// </summary>
public sealed class KvConnectionString
{
    private const string ContactPointsName = nameof(ContactPoints);

    /// <summary>Each function throws <see cref="FormatException"/> with the form that it expects.</summary>
    private static readonly Dictionary<string, Func<KvClientOptions, string, KvClientOptions>> Settings =
        new(StringComparer.OrdinalIgnoreCase)
        {
            [nameof(Options.User)] = (options, text) => options with { User = text },
            [nameof(Options.Password)] = (options, text) => options with { Password = text },
            [nameof(Options.PasswordFile)] = (options, text) => options with { PasswordFile = text },
            [nameof(Options.AuthorityFile)] = (options, text) => options with { AuthorityFile = text },
            [nameof(Options.CertificateFile)] = (options, text) => options with { CertificateFile = text },
            [nameof(Options.KeyFile)] = (options, text) => options with { KeyFile = text },
            [nameof(Options.ClusterName)] = (options, text) => options with { ClusterName = text },
            [nameof(Options.Site)] = (options, text) => options with { Site = text },
            [nameof(Options.Bucket)] = (options, text) => options with { Bucket = BucketOf(text) },
            [nameof(Options.ConnectTimeout)] = (options, text) => options with { ConnectTimeout = DurationOf(text) },
            [nameof(Options.RequestTimeout)] = (options, text) => options with { RequestTimeout = DurationOf(text) },
            [nameof(Options.AttemptTimeout)] = (options, text) => options with { AttemptTimeout = DurationOf(text) },
            [nameof(Options.RingRefresh)] = (options, text) => options with { RingRefresh = DurationOf(text) },
            [nameof(Options.MaxAttempts)] = (options, text) => options with { MaxAttempts = IntegerOf(text) },
            [nameof(Options.MaxInFlight)] = (options, text) => options with { MaxInFlight = IntegerOf(text) },
            [nameof(Options.MaxValueBytes)] = (options, text) => options with { MaxValueBytes = IntegerOf(text) },
            [nameof(Options.RetryShare)] = (options, text) => options with { RetryShare = FractionOf(text) },
            [nameof(Options.HedgeReads)] = (options, text) => options with { HedgeReads = FlagOf(text) },
        };

    private KvConnectionString(IReadOnlyList<string> contactPoints, KvClientOptions options)
    {
        ContactPoints = contactPoints;
        Options = options;
    }

    /// <summary>The addresses of the initial nodes; at least one.</summary>
    public IReadOnlyList<string> ContactPoints { get; }

    /// <summary>The options, with the settings of the text.</summary>
    public KvClientOptions Options { get; }

    internal static IEnumerable<string> SettingNames => Settings.Keys;

    /// <summary>Parses a connection string.</summary>
    /// <param name="connectionString">Addresses separated by commas, and then any number of <c>;NAME=VALUE</c> with the name of
    /// a property of <see cref="KvClientOptions"/>. Quote a value that contains a semicolon.</param>
    /// <param name="options">The options that the text does not set; null for the defaults.</param>
    /// <exception cref="ArgumentException">The text or an option is invalid.</exception>
    public static KvConnectionString Parse(string connectionString, KvClientOptions? options = null)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(connectionString);
        try
        {
            return Read(connectionString, options ?? KvClientOptions.Default);
        }
        catch (FormatException problem)
        {
            throw new ArgumentException($"The connection string is invalid. {problem.Message}", nameof(connectionString));
        }
    }

    private static KvConnectionString Read(string text, KvClientOptions options)
    {
        var pairs = PairsOf(text);
        var addresses = pairs.TryGetValue(ContactPointsName, out var given) ? (string)given : "";
        pairs.Remove(ContactPointsName);
        foreach (string name in pairs.Keys)
        {
            if (!Settings.ContainsKey(name)) throw UnknownSetting(name, text);
        }
        foreach (var (name, apply) in Settings.Where(setting => pairs.ContainsKey(setting.Key)))
        {
            var value = (string)pairs[name];
            // After a missing semicolon, the password would be part of a file's name, which later errors show.
            var unspaced = string.Concat(value.Where(letter => !char.IsWhiteSpace(letter)));
            var holdsPassword = unspaced.Contains($"{nameof(Options.Password)}=", StringComparison.OrdinalIgnoreCase);
            if (holdsPassword && name != nameof(Options.Password))
                throw new FormatException($"{name}: Separate settings with semicolons.");
            try
            {
                options = apply(options, value);
            }
            catch (FormatException problem)
            {
                throw new FormatException($"{name}: {problem.Message}");
            }
        }
        if (options.FindMistake() is { } mistake) throw new FormatException(mistake);
        return new KvConnectionString(ContactPointsOf(addresses, options), options);
    }

    private static DbConnectionStringBuilder PairsOf(string text)
    {
        var beginsWithAddresses = !text.Split(';')[0].Contains('=', StringComparison.Ordinal);
        var named = beginsWithAddresses ? $"{ContactPointsName}={text}" : text;
        try
        {
            return new DbConnectionStringBuilder { ConnectionString = named };
        }
        catch (ArgumentException)
        {
            throw new FormatException(
                "Write HOST:PORT,HOST:PORT;NAME=VALUE;NAME=VALUE, and put a value that contains a semicolon in quotes.");
        }
    }

    private static FormatException UnknownSetting(string name, string text)
    {
        // The rest of a password with an unquoted semicolon looks like a name, and so does a URL whose password ends with "=".
        var mayBeSecret = text.Contains(nameof(Options.Password), StringComparison.OrdinalIgnoreCase)
            || text.Contains('@', StringComparison.Ordinal)
            || !name.All(char.IsAsciiLetter);
        var shown = mayBeSecret ? "One of its names" : $"'{name}'";
        return new FormatException(
            $"{shown} is not a setting. Separate settings with semicolons, and put a value that contains one in quotes. "
            + $"The settings are {ContactPointsName}, {string.Join(", ", SettingNames)}.");
    }

    /// <summary>An invalid address is not shown, because it may be a URL with a password.</summary>
    private static string[] ContactPointsOf(string text, KvClientOptions options)
    {
        var addresses = text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        if (addresses.Length == 0) throw new FormatException("It has no address. Begin it with the HOST:PORT of a node.");
        var protocol = options.UsesTls ? ContactPoint.Tls : ContactPoint.Plain;
        var invalid = Array.FindIndex(addresses, address => !IsValid(address));
        if (invalid >= 0)
            throw new FormatException($"Its address number {invalid + 1} is not HOST:PORT, with the remoting port of a node.");
        return addresses;

        // Akka.NET reads "user:password" as the name of an actor system, and connection errors show that name.
        bool IsValid(string address) => ContactPoint.TryParse(address, options.ClusterName, protocol, out var parsed, out _)
            && !parsed.System.Contains(':', StringComparison.Ordinal);
    }

    private static BucketName BucketOf(string text) =>
        BucketName.TryCreate(text, out var name, out var error) ? name : throw new FormatException(error);

    private static int IntegerOf(string text) => int.TryParse(text, CultureInfo.InvariantCulture, out var number)
        ? number
        : throw new FormatException("Write a whole number.");

    private static double FractionOf(string text) =>
        double.TryParse(text, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var number)
            ? number
            : throw new FormatException("Write a number such as 0.2.");

    private static bool FlagOf(string text) =>
        bool.TryParse(text, out var flag) ? flag : throw new FormatException("Write true or false.");

    /// <summary>A number needs a unit, because other clients read it as seconds or milliseconds, and .NET as days.</summary>
    private static TimeSpan DurationOf(string text)
    {
        if (TimeSpan.TryParseExact(text, @"h\:m\:s\.FFFFFFF", CultureInfo.InvariantCulture, out var time)) return time;
        if (TimeSpan.TryParseExact(text, @"h\:m\:s", CultureInfo.InvariantCulture, out time)) return time;
        var digits = text.TrimEnd('m', 's');
        var unit = text[digits.Length..];
        var isNumber = double.TryParse(digits, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var number);
        var milliseconds = unit == "s" ? number * 1000 : number;
        var isValid = isNumber && (unit is "s" or "ms") && milliseconds < TimeSpan.MillisecondsPerDay;
        return isValid
            ? TimeSpan.FromMilliseconds(milliseconds)
            : throw new FormatException("Write a duration of less than a day, such as 500ms, 5s or 00:00:05.");
    }
}
