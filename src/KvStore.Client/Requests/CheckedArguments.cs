using System.Runtime.CompilerServices;
using System.Text;
using KvStore.Core.Identity;

namespace KvStore.Client.Requests;

/// <summary>Converts the arguments of public methods. An exception names the parameter of the calling method. Pure.</summary>
internal static class CheckedArguments
{
    public static Key KeyOf(string text, [CallerArgumentExpression(nameof(text))] string parameter = "") =>
        Key.OfArgument(text, parameter);

    public static BucketName BucketOf(string text, [CallerArgumentExpression(nameof(text))] string parameter = "") =>
        BucketName.TryCreate(text, out var name, out var error) ? name : throw new ArgumentException(error, parameter);

    public static byte[] BytesOf(string text, [CallerArgumentExpression(nameof(text))] string parameter = "")
    {
        ArgumentNullException.ThrowIfNull(text, parameter);
        return Encoding.UTF8.GetBytes(text);
    }
}
