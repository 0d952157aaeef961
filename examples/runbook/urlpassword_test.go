package main

import (
	"net/url"
	"testing"
)

func TestAPasswordFromTheEnvironmentNeedsNoEncoding(t *testing.T) {
	const password = "a/b?c#d@e:f %41$1"
	t.Setenv(passwordVariable, password)
	urls := withoutPasswords([]string{"https://li:old@one@connect:8083/a@b"})
	if err := fillPassword(&urls[0]); err != nil {
		t.Fatal(err)
	}
	u, err := url.Parse(urls[0])
	if err != nil {
		t.Fatal(err)
	}
	if got, _ := u.User.Password(); got != password || u.User.Username() != "li" || u.Host != "connect:8083" {
		t.Error(u)
	}
}

func TestATokenInThePlaceOfTheUserIsNotWritten(t *testing.T) {
	t.Setenv(passwordVariable, "new")
	for _, typed := range []string{"http://hunter2@w", "http://hunter2:@w", "http://${env:CONNECT_PASSWORD}@w"} {
		urls := withoutPasswords([]string{typed})
		if urls[0] != "http://${env:CONNECT_PASSWORD}@w" {
			t.Errorf("%s is written as %s", typed, urls[0])
		}
		if err := fillPassword(&urls[0]); err != nil || urls[0] != "http://new@w" {
			t.Errorf("%s is read as %s, %v", typed, urls[0], err)
		}
	}
}
