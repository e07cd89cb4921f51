using System.Globalization;
using System.Text;

namespace KvStore.Redis.Server.Info;

/// <summary>Builds the text of one INFO reply, with Redis's number formats.</summary>
internal sealed class InfoText
{
    private readonly StringBuilder _text = new();

    public InfoText Section(string name)
    {
        _text.Append(_text.Length > 0 ? "\r\n# " : "# ").Append(name).Append("\r\n");
        return this;
    }

    public InfoText Add(string name, string value)
    {
        _text.Append(name).Append(':').Append(value).Append("\r\n");
        return this;
    }

    public InfoText Add(string name, long value) => Add(name, value.ToString(CultureInfo.InvariantCulture));

    public InfoText Add(IEnumerable<(string Name, string Value)> fields)
    {
        foreach (var (name, value) in fields) Add(name, value);
        return this;
    }

    /// <summary>Fields, separated by spaces, for what KvStore does not have or does not measure.</summary>
    public InfoText Zero(string names) => Add(names.Split(' ').Select(name => (name, "0")));

    public InfoText Fraction(string name, double value, string suffix = "") =>
        Add(name, value.ToString("F2", CultureInfo.InvariantCulture) + suffix);

    public InfoText Seconds(string name, TimeSpan time) =>
        Add(name, time.TotalSeconds.ToString("F6", CultureInfo.InvariantCulture));

    /// <summary>Adds a size twice: in bytes, and as NAME_human with a unit.</summary>
    public InfoText Size(string name, long bytes)
    {
        Add(name, bytes);
        if (bytes < 1024) return Add($"{name}_human", string.Create(CultureInfo.InvariantCulture, $"{bytes}B"));
        var power = (int)(long.Log2(bytes) / 10);
        return Fraction($"{name}_human", bytes / Math.Pow(1024, power), "BKMGTPE".Substring(power, 1));
    }

    public override string ToString() => _text.ToString();
}
