using System.Buffers.Text;
using System.Text;

namespace KvStore.Benchmarks.Scale;

/// <summary>Writes the input of an import. Its values are random hexadecimal digits, which compress to half.</summary>
internal static class KeyFile
{
    /// <summary>A prime above every number of keys, whose multiples therefore reach each key once, out of order.</summary>
    private const long Stride = 2_654_435_761;

    private const int KeyDigits = 8;

    /// <summary>The name that <see cref="Requests.CommandTemplate"/> gives a key.</summary>
    public static string KeyOf(int number) => $"key:{number:D8}";

    public static void Write(string path, int keys, int valueBytes)
    {
        const string BeforeKey = "{\"key\":\"key:", BeforeValue = "\",\"value\":\"";
        var line = Encoding.ASCII.GetBytes($"{BeforeKey}{0:D8}{BeforeValue}{new string('0', valueBytes)}\"}}\n");
        var number = line.AsSpan(BeforeKey.Length, KeyDigits);
        var value = line.AsSpan(BeforeKey.Length + KeyDigits + BeforeValue.Length, valueBytes & ~1);
        var noise = new byte[valueBytes / 2];
        var random = new Random();
        using var file = File.Create(path, bufferSize: 1 << 20);
        for (var index = 0; index < keys; index++)
        {
            Utf8Formatter.TryFormat(index * Stride % keys, number, out _, new('D', KeyDigits));
            random.NextBytes(noise);
            Convert.TryToHexStringLower(noise, value, out _);
            file.Write(line);
        }
    }
}
