using System.Text;
using KvStore.Client.Connection;

namespace KvStore.Client.Tests;

public sealed class PasswordFileSpec : IDisposable
{
    private readonly string _file = Path.GetTempFileName();

    public void Dispose() => File.Delete(_file);

    [Fact]
    public async Task A_byte_order_mark_and_a_final_line_break_are_not_part_of_the_password()
    {
        foreach (var encoding in (Encoding[])[new UTF8Encoding(false), Encoding.UTF8, Encoding.Unicode])
            Assert.Equal("sécret", await Read(encoding));
    }

    [Fact]
    public async Task Invalid_bytes_are_an_error_that_does_not_quote_them()
    {
        var error = await Assert.ThrowsAsync<InvalidDataException>(() => Read(Encoding.Latin1));
        Assert.Equal($"{_file} is not UTF-8. Save the file as UTF-8", error.Message);
    }

    private async Task<string> Read(Encoding encoding)
    {
        await File.WriteAllTextAsync(_file, "sécret\r\n", encoding);
        return await ClientLogin.ReadPasswordFile(_file, CancellationToken.None);
    }
}
